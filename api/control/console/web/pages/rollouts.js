// The list of rollouts.

import { get } from '../lib/api.js';
import { rolloutPart } from '../shared/rollouts.js';
import { pageThrough, paged } from '../ui/paging.js';
import { empty, head } from '../ui/parts.js';

export const lists = ['rollouts'];

export async function load() {
  const list = await pageThrough('rollouts', await get('rollouts'), (row) => row.rollout.name);
  return () => [
    head('Rollouts', 'A rollout moves to its next step when someone merges that into the policy.'),
    list.rows.length
      ? paged(list, list.rows.map(rolloutPart))
      : empty('The policy has no rollouts.', 'Add a document of kind Rollout to it.'),
  ];
}
