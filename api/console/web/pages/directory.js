// The directory: the users and groups that the identity provider has sent over SCIM.

import { ROOT } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, number } from '../lib/format.js';
import { loadUsers } from '../shared/directory.js';
import { userTabs } from '../shared/user_tabs.js';
import { filters, noMatch, textFilter } from '../ui/filters.js';
import { loadPaged, paged } from '../ui/paging.js';
import { empty, head, named, say, time } from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['directory'];

/** @param {string} what */
const noneSent = (what) =>
  empty(
    `The identity provider has sent no ${what}.`,
    'Set its SCIM address to ',
    h('code', `${location.origin}${ROOT}/scim/v2`),
    `, and assign ${what} to Halo there.`,
  );

/** @param {Route} route */
async function loadGroups({ query: { q, sort = 'displayName' } }) {
  const list = await loadPaged(
    'groups',
    async (limit, cursor) => {
      const page = await get('directory/groups', { q, sort, limit, cursor });
      return { ...page, rows: page.groups };
    },
    (row) => row.id,
  );
  const otherwise = q ? noMatch('group', { tab: 'groups' }) : noneSent('groups');
  return () => [
    filters(textFilter('q', 'Filter by name')),
    paged(
      list,
      table(
        list.rows,
        [
          {
            title: 'Group',
            sort: 'displayName',
            cell: (row) => named('directory', row.id, row.displayName),
          },
          { title: 'Members', sort: 'members', look: 'num', cell: (row) => number(row.members) },
          {
            title: 'Changed',
            sort: 'lastModified',
            look: 'num wide',
            cell: (row) => time(row.lastModified),
          },
        ],
        { keyOf: list.keyOf, sorted: sort, otherwise },
      ),
    ),
  ];
}

/** @param {Api['DirectoryStatus']} directory */
const mode = ({ authoritative, users, activeUsers, lastChange }) => [
  authoritative
    ? 'Only active users have access, with the groups shown here.'
    : 'Inactive users have no access. Everybody else has the groups of their login.',
  users > activeUsers && ` ${count(users - activeUsers, 'user is', 'users are')} inactive.`,
  lastChange && [' Last change: ', time(lastChange), '.'],
];

/** @param {Route} route */
export async function load(route) {
  const showsGroups = route.query.tab === 'groups';
  const [directory, list] = await Promise.all([
    get('directory'),
    showsGroups ? loadGroups(route) : loadUsers(route, noneSent('users')),
  ]);
  const { enabled, users, groups } = directory;
  return () => [
    head('Users', enabled && mode(directory)),
    !enabled &&
      say(
        'off',
        'SCIM is off.',
        'Start the server with ',
        h('code', '--scim-token-sha256-file'),
        ', so that your identity provider can send users and groups.',
      ),
    (enabled || users + groups > 0) && [
      userTabs(showsGroups ? 'groups' : 'users', directory),
      list(),
    ],
  ];
}
