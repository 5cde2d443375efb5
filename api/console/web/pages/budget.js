// One budget: all its counters, the fullest first, who spends most, and where its limit is set.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { dollars, number } from '../lib/format.js';
import { may } from '../lib/state.js';
import { limitText, readBudgets, ruleText, spend, spender, standing } from '../shared/budgets.js';
import { chip, filters, noMatch, textFilter } from '../ui/filters.js';
import { loadPaged, paged } from '../ui/paging.js';
import { empty, head, link, named, part, rows, under } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { correctButton } from './budget_correction.js';

export { pollMs } from '../shared/budgets.js';
/** @type {string[]} */
export const lists = [];

const SPENDERS_SHOWN = 5;

/** @param {Api['BudgetStatus']} counter */
const row = (counter) =>
  h(
    'li',
    { key: counter.key },
    h('b', spender(counter)),
    h('div', standing(counter)),
    spend(counter),
    may('admin') && h('div.acts', correctButton(counter)),
  );

/** Only a budget for each user knows who has spent. @param {string} sort @param {Budget} budget */
async function readSpenders(sort, budget) {
  const page = await get('budgets', { budget: budget.name, sort, limit: SPENDERS_SHOWN });
  return { budget, counters: page.budgets };
}

/** @param {Awaited<ReturnType<typeof readSpenders>>} spenders */
const spendersTable = ({ budget: { name, window, period }, counters }) => [
  h(
    'p',
    'These have spent most in the budget ',
    named('budgets', name),
    window === 'rolling' ? ` in the last ${period}` : ` this ${window}`,
    ', among all users that it covers.',
  ),
  table(
    counters,
    [
      { title: 'User', look: 'cut', cell: spender },
      { title: 'Spend', look: 'num', cell: (one) => dollars(one.spentUSD) },
      { title: 'Tokens', look: 'num', cell: (one) => number(one.spentTokens) },
    ],
    { keyOf: ({ key }) => key, otherwise: empty('Nobody has spent in that window.') },
  ),
];

/** @param {Awaited<ReturnType<typeof readSpenders>>[]} all */
const spendersPart = (all) =>
  part(
    'Top spenders',
    null,
    all.length
      ? h('div.stack', all.map(spendersTable))
      : empty(
          'Halo does not know who has spent.',
          'Only a budget with the scope user counts that.',
        ),
  );

/** @param {Budget} budget */
const limitPart = ({ name, limitUSD, limitTokens }) =>
  part(
    'Change the limit',
    null,
    h(
      'div.stack',
      h(
        'p',
        'The limit is in the policy’s document of kind Gateway. Edit this entry there. ',
        'The new limit applies as soon as the server has the changed policy.',
      ),
      h(
        'pre',
        `budgets:\n  - name: ${name}`,
        limitUSD !== undefined && `\n    limitUSD: ${limitUSD}`,
        limitTokens !== undefined && `\n    limitTokens: ${limitTokens}`,
      ),
    ),
  );

/** @param {Route} route */
export async function load({ id, query: { q, use } }) {
  const budgets = await readBudgets();
  const budget = budgets.find(({ name }) => name === id);
  const title = under('budgets', 'Budgets', id);
  if (!budget) {
    return () => [
      head(title),
      empty('The policy has no such budget.', link('#/budgets', 'Go back to the list')),
    ];
  }
  let total = { counters: 0, full: 0, near: 0 };
  const list = await loadPaged(
    'counters',
    async (limit, cursor) => {
      const page = await get('budgets', { budget: id, q, use, sort: '-used', limit, cursor });
      total = page.totals?.[0] ?? total;
      return { ...page, rows: page.budgets };
    },
    ({ key }) => key,
  );
  /** The totals ignore the search. @param {'full' | 'near'} level */
  const countAt = async (level) =>
    q
      ? ((await get('budgets', { budget: id, q, use: level, limit: 0 })).matched ?? 0)
      : total[level];
  const [full, near] = await Promise.all([countAt('full'), countAt('near')]);
  const unit = budget.limitUSD === undefined ? '-tokens' : '-usd';
  const personal = budgets.filter(({ scope }) => scope === 'user');
  const spenders =
    budget.scope !== 'user' && (await Promise.all(personal.map((one) => readSpenders(unit, one))));
  const widths = may('admin') ? '1fr 1fr 1fr auto' : '1fr 1fr 1fr';
  const otherwise = total.counters
    ? noMatch(budget.scope)
    : empty('Nobody has spent in this window.', 'Users appear when a gateway reports their calls.');
  return () => [
    head(title, [`The limit is ${limitText(budget)}. `, ruleText(budget)]),
    budget.scope !== 'org' &&
      filters(
        textFilter('q', `Filter by ${budget.scope}`),
        chip('use', 'full', 'At the limit', full),
        chip('use', 'near', 'Near the limit', near),
      ),
    paged(list, rows(widths, list.rows.map(row), otherwise)),
    spenders && spendersPart(spenders),
    limitPart(budget),
  ];
}
