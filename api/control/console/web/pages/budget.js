// One budget: all its counters, the fullest first.

import { h } from '../lib/dom.js';
import {
  limitText,
  readBudgets,
  readCounters,
  ruleText,
  spend,
  spender,
  standing,
  toneOf,
} from '../shared/budgets.js';
import { chip, filters, matches, noMatch, textFilter } from '../ui/filters.js';
import { pageThrough, paged } from '../ui/paging.js';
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
  const [budgets, all] = await Promise.all([readBudgets(), readCounters(id)]);
  const budget = budgets.find(({ name }) => name === id);
  const title = under('budgets', 'Budgets', id);
  if (!budget) {
    return () => [
      head(title),
      empty('The policy has no such budget.', link('#/budgets', 'Go back to the list')),
    ];
  }
  const full = all.filter((counter) => toneOf(counter) === 'bad');
  const near = all.filter((counter) => toneOf(counter) === 'warn');
  const chosen = (use === 'full' && full) || (use === 'near' ? near : all);
  const list = await pageThrough(
    'counters',
    chosen.filter(({ key, scope }) => matches([key.slice(scope.length)], q)),
    ({ key }) => key,
  );
  const otherwise = all.length
    ? noMatch('counter')
    : empty(
        'Nobody has spent in this window.',
        'People appear when a gateway reports their calls.',
      );
  return () => [
    head(title, [`The limit is ${limitText(budget)}. `, ruleText(budget)]),
    budget.scope !== 'org' &&
      filters(
        textFilter('q', `Filter by ${budget.scope}`),
        chip('use', 'full', 'At the limit', full.length),
        chip('use', 'near', 'Near the limit', near.length),
      ),
    paged(list, rows('1fr 1fr 1fr', list.rows.map(row), otherwise)),
  ];
}
