// Budgets: each budget of the policy, with its fullest counter.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { number } from '../lib/format.js';
import {
  limitText,
  readBudgets,
  ruleText,
  spend,
  spender,
  standing,
  used,
} from '../shared/budgets.js';
import { empty, head, link, named, note, part, rows, say, status } from '../ui/parts.js';

export { pollMs } from '../shared/budgets.js';
/** @type {string[]} */
export const lists = [];

const SCOPES = { org: 'Organisation', ring: 'Each ring', group: 'Each group', user: 'Each user' };

/** @param {Budget} budget @param {Api['BudgetTotal'][]} totals */
function row(budget, totals) {
  const total = totals.find((one) => one.budget === budget.name);
  const { counters = 0, full = 0, fullest } = total ?? {};
  const tally = `${number(full)} of ${number(counters)} at the limit`;
  return h(
    'li',
    h(
      'div',
      h('b', named('budgets', budget.name)),
      counters > 1 && note(link(href('budgets', budget.name), tally)),
    ),
    h('div', limitText(budget), note(ruleText(budget))),
    h(
      'div',
      fullest ? standing(fullest) : status('off', 'No spend'),
      fullest && budget.scope !== 'org' && used(fullest) > 0 && note('Highest: ', spender(fullest)),
    ),
    fullest && spend(fullest),
  );
}

export async function load() {
  const [budgets, { totals = [] }] = await Promise.all([
    readBudgets(),
    get('budgets', { limit: 0 }),
  ]);
  return () => [
    head('Budgets', 'The policy sets these limits, and gateways report the spend.'),
    budgets.length
      ? !totals.some(({ fullest }) => fullest?.spentUSD || fullest?.spentTokens) &&
        say(
          'none',
          'No spend is counted in the current windows.',
          'Gateways can report it if the server runs with ',
          h('code', '--gateway-token-file'),
          '.',
        )
      : empty('The policy has no budgets.', 'Add them to its Gateway under budgets.'),
    Object.entries(SCOPES).map(([scope, title]) => {
      const items = budgets.filter((one) => one.scope === scope).map((one) => row(one, totals));
      return items.length > 0 && part(title, null, rows('2fr 3fr 3fr 3fr', items));
    }),
  ];
}
