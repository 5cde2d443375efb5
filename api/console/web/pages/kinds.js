// Kinds: the types of resources, and where each is defined.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { count, number, some } from '../lib/format.js';
import { createButton } from '../shared/kind_actions.js';
import { SOURCES, differingFiles, kindLink } from '../shared/kinds.js';
import { sortedBy } from '../ui/filters.js';
import { empty, head, link, soft, under } from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['kinds', 'resources'];
/** A difference between the replicas' files is not announced. */
export const pollMs = 10_000;

/** @param {Route} route */
export async function load({ query: { sort = 'kind' } }) {
  const { kinds, differingKinds } = await get('kinds');
  return () => [
    head(
      under('resources', 'Resources', 'Kinds'),
      `${count(kinds.length, 'kind')}. Those in the journal can change while Halo runs.`,
      createButton(),
    ),
    differingFiles(differingKinds),
    table(
      sortedBy(kinds, sort),
      [
        { title: 'Kind', sort: 'kind', cell: ({ kind }) => kindLink(kind, kinds) },
        { title: 'Source', sort: 'source', cell: ({ source }) => SOURCES[source ?? 'file'] },
        { title: 'Parent', look: 'wide', cell: ({ parent }) => kindLink(parent, kinds) },
        {
          title: 'Required adapters',
          look: 'wide prose',
          cell: ({ adapters }) => some(adapters.map(({ name }) => name)) || soft('none'),
        },
        {
          title: 'Resources',
          sort: 'total',
          look: 'num',
          cell: ({ kind, total }) => link(href('resources', '', { kind }), number(total)),
        },
      ],
      {
        keyOf: ({ kind }) => kind,
        sorted: sort,
        otherwise: empty('The server has no kind that you may read.'),
      },
    ),
  ];
}
