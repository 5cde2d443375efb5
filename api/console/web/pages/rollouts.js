// The list of rollouts.

import { get } from '../lib/api.js';
import { freezeButton, loadFreezes } from '../shared/freezes.js';
import { rolloutPart } from '../shared/rollouts.js';
import { pageThrough, paged } from '../ui/paging.js';
import { empty, head } from '../ui/parts.js';

export const lists = ['rollouts', 'killswitch', 'freeze'];

export async function load() {
  const [all, kills, freezes] = await Promise.all([
    get('rollouts'),
    get('killswitch'),
    loadFreezes(),
  ]);
  const list = await pageThrough('rollouts', all, (row) => row.rollout.name);
  return () => [
    head(
      'Rollouts',
      'A rollout spreads a change in steps. Each step starts with a merged pull request.',
      freezeButton(freezes),
    ),
    list.rows.length
      ? paged(
          list,
          list.rows.map((one) => rolloutPart(one, kills)),
        )
      : empty('The policy has no rollouts.', 'Add a document of kind Rollout to it.'),
  ];
}
