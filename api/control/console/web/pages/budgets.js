// Cost and budgets: each budget of the policy, with its fullest counter.

import { href } from '../lib/address.js';
import { h } from '../lib/dom.js';
import { number } from '../lib/format.js';
import {
  limitText,
  readBudgets,
  readCounters,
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

const SCOPES = { org: 'Organisation', ring: 'Each ring', group: 'Each group', user: 'Each person' };

/** @param {Budget} budget @param {Api['BudgetStatus'][]} all */
function row(budget, all) {
  const counters = all.filter((counter) => counter.budget === budget.name);
  const [fullest] = counters;
  const full = counters.filter((counter) => used(counter) >= 1).length;
  const tally = `${number(full)} of ${number(counters.length)} at the limit`;
  return h(
    'li',
    h(
      'div',
      h('b', named('budgets', budget.name)),
      counters.length > 1 && note(link(href('budgets', budget.name), tally)),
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
  const [budgets, counters] = await Promise.all([readBudgets(), readCounters()]);
  return () => [
    head('Cost and budgets', 'The policy sets these limits, and gateways report the spend.'),
    budgets.length
      ? !counters.some((counter) => counter.spentUSD || counter.spentTokens) &&
        say(
          'none',
          'No spend is counted in the current windows.',
          'Gateways can report it if the server runs with ',
          h('code', '--gateway-token-file'),
          '.',
        )
      : empty('The policy has no budgets.', 'Add them to its Gateway under budgets.'),
    Object.entries(SCOPES).map(([scope, title]) => {
      const items = budgets.filter((one) => one.scope === scope).map((one) => row(one, counters));
      return items.length > 0 && part(title, null, rows('2fr 3fr 3fr 3fr', items));
    }),
  ];
}
