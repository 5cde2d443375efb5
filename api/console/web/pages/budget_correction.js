// Corrects what a budget's counter has spent, as `halo budget correct` does.

import { UNVERSIONED, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, dollars } from '../lib/format.js';
import { may } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { field } from '../ui/parts.js';
import { toast } from '../ui/toast.js';

/** @param {string} label @param {string} name @param {number | 'any'} step */
const amountField = (label, name, step) =>
  field(label, h('input', { name, type: 'number', min: 0, step }), 'Empty keeps the amount');

/** @param {Api['BudgetStatus']} counter */
const askCorrection = ({ budget, key, spentUSD, spentTokens }) =>
  ask({
    title: ['Correct the counter ', h('bdi', key), ` of ${budget}?`],
    effects: [
      ['off', `It has counted ${dollars(spentUSD)} and ${count(spentTokens, 'token')}.`],
      ['warn', 'Your amount replaces all that it has counted in this window when you confirm.'],
      ['ok', 'The limit and the other counters stay as they are.'],
    ],
    fields: () =>
      h('div.pair', amountField('Dollars', 'usd', 'any'), amountField('Tokens', 'tokens', 1)),
    reason: 'The audit log keeps this',
    cancel: 'Cancel',
    confirm: 'Correct the counter',
    async run({ usd, tokens, reason }) {
      if (!usd && !tokens) throw new Error('Give the right amount of dollars or of tokens');
      await post(
        'budgets/{name}/correct',
        // A counter has no version, because every call to a model changes it.
        { name: budget, seen: UNVERSIONED },
        {
          key,
          reason,
          ...(usd && { spentUSD: Number(usd) }),
          ...(tokens && { spentTokens: Number(tokens) }),
        },
      );
      toast('The counter is corrected.');
    },
  });

/** @param {Api['BudgetStatus']} counter */
export const correctButton = (counter) =>
  may('admin') && action('Correct…', () => askCorrection(counter), { of: counter.key });
