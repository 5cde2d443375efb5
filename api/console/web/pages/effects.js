// The list of pull requests and notifications.

import { get } from '../lib/api.js';
import { count } from '../lib/format.js';
import { effectTable, subjectOf } from '../shared/effects.js';
import { notSetUp } from '../shared/features.js';
import { chip, choice, filters, matches, noMatch, textFilter } from '../ui/filters.js';
import { pageThrough, paged } from '../ui/paging.js';
import { empty, head, say } from '../ui/parts.js';

export const lists = ['effects'];

const STATES = { pending: 'Pending', abandoned: 'Failed', done: 'Done' };

/** @param {Route} route */
export async function load({ query }) {
  const { effects } = await get('effects');
  const found = effects.filter(
    ({ target, kind, verdict, channel }) =>
      (query.subject ?? subjectOf({ kind, target })) === subjectOf({ kind, target }) &&
      matches([target, kind, verdict, channel], query.q),
  );
  const list = await pageThrough(
    'effects',
    found.filter(({ state }) => (query.state ?? state) === state),
    (effect) => effect.id,
  );
  const failing = effects.filter((one) => one.state === 'pending' && one.lastError).length;
  return () => [
    head('Pull requests and messages', 'Halo opened or sent these in the last 30 days.'),
    notSetUp('effects'),
    failing > 0 &&
      say(
        'warn',
        `${count(failing, 'delivery is', 'deliveries are')} failing.`,
        'Halo retries for a day.',
      ),
    effects.length
      ? [
          filters(
            textFilter('q', 'Filter by name or verdict'),
            query.subject && choice('subject', 'All subjects', []),
            Object.entries(STATES).map(([state, label]) =>
              chip('state', state, label, found.filter((one) => one.state === state).length),
            ),
          ),
          paged(list, effectTable(list.rows) ?? noMatch('pull request or message')),
        ]
      : empty('Nothing was sent yet.', 'Pull requests and notifications appear here.'),
  ];
}
