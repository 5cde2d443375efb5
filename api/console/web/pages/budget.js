// One budget: all its counters, the fullest first.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { limitText, readBudgets, ruleText, spend, spender, standing } from '../shared/budgets.js';
import { chip, filters, noMatch, textFilter } from '../ui/filters.js';
import { loadPaged, paged } from '../ui/paging.js';
import { empty, head, link, rows, under } from '../ui/parts.js';

export { pollMs } from '../shared/budgets.js';
/** @type {string[]} */
export const lists = [];

/** @param {Api['BudgetStatus']} counter */
const row = (counter) =>
  h(
    'li',
    { key: counter.key },
    h('b', spender(counter)),
    h('div', standing(counter)),
    spend(counter),
  );

/** @param {Route} route */
export async function load({ id, query: { q, use } }) {
  const budget = (await readBudgets()).find(({ name }) => name === id);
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
    paged(list, rows('1fr 1fr 1fr', list.rows.map(row), otherwise)),
  ];
}
