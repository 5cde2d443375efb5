// Assignment: the ring, profile and variants that the policy gives a user.

import { get } from '../lib/api.js';
import { may, state } from '../lib/state.js';
import { experimentStatus } from '../shared/experiments.js';
import { escapeGroups, groupsFilter, groupsIn } from '../shared/groups.js';
import { filters, textFilter } from '../ui/filters.js';
import { digest, empty, facts, head, named, part, soft } from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['killswitch'];

/** @param {Route} route */
export async function load({ query }) {
  const other = may('read') && query.user?.trim();
  const isOwn = !other || other.toLowerCase() === state.me.id.toLowerCase();
  // Without groups, the server takes those that it knows of the user.
  const who = await get('whoami', {
    user: isOwn ? state.me.id : other,
    groups: groupsIn(query.groups) ?? (isOwn ? escapeGroups(state.me.groups) : []),
  });
  const kills = may('read') ? await get('killswitch') : undefined;
  return () => [
    head(
      other ? 'Assignment' : 'My assignment',
      'The policy assigns this ring, profile and variants. A killed experiment serves its control.',
    ),
    may('read') &&
      filters(textFilter('user', 'Look up a user', { maxlength: 256 }), groupsFilter()),
    facts({
      User: named('users', who.user),
      Groups: who.groups.join(', ') || soft('none'),
      Ring: who.ring || soft('none'),
      Profile: who.profile,
      Release: digest(who.release),
    }),
    part(
      'Experiments',
      null,
      table(
        who.assignments,
        [
          { title: 'Experiment', cell: (row) => named('experiments', row.experiment) },
          {
            title: 'State',
            look: 'word',
            cell: (row) => experimentStatus({ name: row.experiment, status: row.status }, kills),
          },
          {
            title: 'Variant',
            look: 'state',
            cell: (row) => [row.variant ?? soft('none'), row.control && soft(' (the control)')],
          },
        ],
        { otherwise: empty('The policy has no experiments.') },
      ),
    ),
  ];
}
