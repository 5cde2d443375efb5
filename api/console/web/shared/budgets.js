// Budgets: their limits, and the spend of their counters.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, dollars, number, percent, some } from '../lib/format.js';
import { meter } from '../ui/charts.js';
import { named, note, status, time } from '../ui/parts.js';

/** @typedef {Api['BudgetStatus']} Counter */

/** Spend is not in the journal, so the change stream does not announce it. */
export const pollMs = 5000;

/** Only the policy knows a budget for each person before anybody has spent. */
export const readBudgets = async () =>
  /** @type {Budget[]} */ ((await get('policy')).gateway?.budgets ?? []);

/** A limit of 0 is always used up. @param {number} spent @param {number} [limit] */
const usedOf = (spent, limit) => (limit === 0 ? 1 : spent / (limit ?? Infinity));

/** Returns the used fraction of the nearer limit. @param {Counter} counter */
export const used = ({ spentUSD, spentTokens, limitUSD, limitTokens }) =>
  Math.max(usedOf(spentUSD, limitUSD), usedOf(spentTokens, limitTokens));

/** @param {Counter} counter */
function toneOf(counter, fraction = used(counter)) {
  if (fraction >= 1) return 'bad';
  return counter.alertAt?.some((alert) => fraction >= alert) ? 'warn' : 'ok';
}

/** @param {Counter} counter */
export function standing(counter) {
  const tone = toneOf(counter);
  // `halo budget` rounds in the same way. In a double, 100 * 0.29 is just below 29.
  const whole = Math.floor(100 * used(counter) + 1e-9);
  const text = `${number(tone === 'bad' ? whole : Math.min(whole, 99))}% used`;
  const refuses = tone === 'bad' && counter.action === 'enforce';
  return [
    status(tone, text, refuses && ', calls are refused'),
    (counter.window !== 'rolling' || tone === 'bad') && note('Resets ', time(counter.resetAt)),
  ];
}

/** @param {Counter} counter */
export function spender({ scope, key }) {
  const name = key.slice(scope.length + 1);
  return scope === 'user' ? named('users', name) : h('bdi', name || 'Everyone');
}

/** @param {number} [usd] @param {number} [tokens] */
const amounts = (usd, tokens) =>
  [usd && dollars(usd), tokens && count(tokens, 'token')].filter(Boolean);

/** @param {Counter} counter */
export function spend(counter) {
  const { spentUSD, spentTokens, limitUSD, limitTokens } = counter;
  const reserved = amounts(counter.reservedUSD, counter.reservedTokens).join(' and ');
  /** @param {string} name @param {number} spent @param {number} limit */
  const use = (name, spent, limit, format = number) =>
    meter(
      name,
      `${format(spent)} of ${format(limit)}`,
      usedOf(spent, limit),
      toneOf(counter, usedOf(spent, limit)),
    );
  return h(
    'div.stack',
    limitUSD !== undefined && use('Spend', spentUSD, limitUSD, dollars),
    limitTokens && use('Tokens', spentTokens, limitTokens),
    reserved && note(`Running calls have reserved ${reserved}.`),
  );
}

/** @param {Budget} budget */
export const limitText = ({ limitUSD, limitTokens, window, period }) =>
  (limitUSD === 0 || limitTokens === 0 ? dollars(0) : amounts(limitUSD, limitTokens).join(' or ')) +
  (window === 'rolling' ? ` in any ${period}` : ` a ${window}`);

/** @param {Budget} budget */
export function ruleText({ action, alertAt = [0.8], groups = [], rings = [] }) {
  const whom = some([...groups, ...rings]);
  return [
    `It alerts at ${alertAt.map(percent).join(', ')} and `,
    action === 'enforce' ? 'refuses calls at the limit.' : 'refuses no calls.',
    whom && ` It applies to ${whom}.`,
  ];
}
