// Cost and budgets: the limits of the policy, and the spend where an answer has it.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, dollars, number, percent, some } from '../lib/format.js';
import { meter } from '../ui/charts.js';
import { empty, head, note, part, rows, say, status, time } from '../ui/parts.js';

/** @type {string[]} */
export const lists = [];

const SCOPES = { org: 'Organisation', ring: 'Each ring', group: 'Each group', user: 'Each person' };
/** @type {Record<string, string>} */
const WINDOWS = {
  day: 'It resets at midnight UTC.',
  week: 'It resets on Mondays, UTC.',
  month: 'It resets on the first, UTC.',
};

/** @param {Budget} budget */
function spend({ spentUSD, spentTokens = 0, limitUSD, limitTokens, alertAt = [0.8] }) {
  if (spentUSD === undefined) return status('none', 'Not measured');
  /** @param {string} name @param {number} spent @param {number} limit */
  const use = (name, spent, limit, format = number) =>
    meter(
      name,
      `${format(spent)} of ${format(limit)}`,
      spent / limit,
      (spent >= limit && 'bad') || (spent >= limit * Math.min(...alertAt) ? 'warn' : 'busy'),
    );
  return h(
    'div.stack',
    limitUSD && use('Spend', spentUSD, limitUSD, dollars),
    limitTokens && use('Tokens', spentTokens, limitTokens),
  );
}

/** @param {Budget} budget */
function row(budget) {
  const { name, key, groups = [], rings = [], limitUSD, limitTokens, alertAt = [0.8] } = budget;
  const limits = [limitUSD && dollars(limitUSD), limitTokens && count(limitTokens, 'token')];
  return h(
    'li',
    h('div', h('b', name), note(key ?? some([...groups, ...rings]))),
    h(
      'div',
      limits.filter(Boolean).join(' or '),
      budget.window === 'rolling' ? ` in any ${budget.period}` : ` a ${budget.window}`,
      note(budget.resetAt ? ['Reset: ', time(budget.resetAt)] : WINDOWS[budget.window]),
    ),
    h(
      'div',
      budget.action === 'enforce' ? 'Set to refuse calls' : 'Set to warn',
      note(`with an alert at ${alertAt.map(percent).join(', ')}`),
    ),
    spend(budget),
  );
}

export async function load() {
  const budgets = /** @type {Budget[]} */ ((await get('policy')).gateway?.budgets ?? []);
  return () => [
    head('Cost and budgets', 'The gateway’s document in the policy sets these limits.'),
    budgets.some((budget) => budget.spentUSD === undefined) &&
      say(
        'none',
        'Spend is not measured.',
        'This server keeps no counters, so it cannot show or enforce the use of a budget.',
      ),
    !budgets.length &&
      empty('The policy has no budgets.', 'Add them to its Gateway under budgets.'),
    Object.entries(SCOPES).map(([scope, title]) => {
      const items = budgets.filter((budget) => budget.scope === scope).map(row);
      return items.length > 0 && part(title, null, rows('2fr 3fr 2fr 3fr', items));
    }),
  ];
}
