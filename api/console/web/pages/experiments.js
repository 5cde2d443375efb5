// The list of experiments.

import { get } from '../lib/api.js';
import { capital } from '../lib/format.js';
import { experimentTable, stateOf, withRollout } from '../shared/experiments.js';
import { chip, filters, matches, noMatch, textFilter } from '../ui/filters.js';
import { pageThrough, paged } from '../ui/paging.js';
import { empty, head } from '../ui/parts.js';

export const lists = ['killswitch', 'devices', 'experiments', 'rollouts'];

/** @param {Route} route */
export async function load({ query }) {
  const [experiments, rollouts, kills, reach] = await Promise.all([
    get('experiments'),
    get('rollouts'),
    get('killswitch'),
    get('reach'),
  ]);
  const all = experiments.map((one) => withRollout(one, rollouts));
  const found = all.filter((one) => matches([one.name, ...one.rings], query.q));
  const list = await pageThrough(
    'experiments',
    found.filter((one) => !query.status || query.status === stateOf(one, kills)),
    (row) => row.name,
  );
  return () => [
    head('Experiments', 'An experiment compares variants among the users of some rings.'),
    all.length
      ? [
          filters(
            textFilter('q', 'Filter by name or ring'),
            ['running', 'killed', 'paused', 'draft', 'concluded'].map((word) =>
              chip(
                'status',
                word,
                capital(word),
                found.filter((one) => stateOf(one, kills) === word).length,
              ),
            ),
          ),
          paged(list, experimentTable(list.rows, kills, reach) ?? noMatch('experiment')),
        ]
      : empty('The policy has no experiments.', 'Add a document of kind Experiment to it.'),
  ];
}
