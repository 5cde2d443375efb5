// One group of the directory, with its members.

import { get } from '../lib/api.js';
import { count } from '../lib/format.js';
import { loadUsers } from '../shared/directory.js';
import { empty, head, time, under } from '../ui/parts.js';

export const lists = ['directory'];

/** @param {Route} route */
export async function load(route) {
  const [group, members] = await Promise.all([
    get('directory/groups/{id}', { id: route.id }),
    loadUsers(route, empty('This group has no members.', 'Add them in your identity provider.')),
  ]);
  return () => [
    head(under('directory?tab=groups', 'Groups', group.displayName), [
      `It has ${count(group.members, 'member')}. Last change: `,
      time(group.lastModified),
      '.',
    ]),
    members(),
  ];
}
