// A list of provisioned users, which the server filters, sorts and pages.

import { here, href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { some } from '../lib/format.js';
import { choice, filters, noMatch, textFilter } from '../ui/filters.js';
import { loadPaged, paged } from '../ui/paging.js';
import { facts, link, named, status, time } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @param {Api['DirectoryUser']} user */
const whole = (user) =>
  facts({
    Name: user.displayName && h('bdi', user.displayName),
    Emails: user.emails.join(', '),
    Groups:
      user.groups.length > 0 &&
      user.groups.map((name, i) => [i > 0 && ', ', named('directory', name)]),
    Id: h('code', user.id),
    'External id': user.externalId && h('code', user.externalId),
    Created: time(user.created),
    More: link(href('users', user.userName), 'Devices, spend and sessions'),
  });

/** @param {string} [open] The id of the unfolded user. @returns {Column<Api['DirectoryUser']>[]} */
const userColumns = (open) => [
  {
    title: 'User',
    sort: 'userName',
    cell: ({ id, userName }) =>
      h(
        'a',
        { href: here({ show: id === open ? '' : id }), 'aria-expanded': String(id === open) },
        h('bdi', userName),
      ),
  },
  { title: 'Name', look: 'wide cut', cell: (row) => h('bdi', row.displayName) },
  {
    title: 'State',
    look: 'state',
    cell: (row) => (row.active ? status('ok', 'Active') : status('off', 'Inactive')),
  },
  { title: 'Groups', look: 'wide soft cut', cell: (row) => some(row.groups, 3) },
  {
    title: 'Changed',
    sort: 'lastModified',
    look: 'num wide',
    cell: (row) => time(row.lastModified),
  },
];

/**
 * Loads the members of the route's group, or all users if it names none.
 * @param {Route} route @param {Child} nobody It replaces a list that is empty without a filter.
 */
export async function loadUsers({ id, query: { q, state, show, sort = 'userName' } }, nobody) {
  const path = id ? 'directory/groups/{id}/members' : 'directory/users';
  const active = state && state === 'Active';
  const list = await loadPaged(
    'directory',
    async (limit, cursor) => {
      const page = await get(path, { id, q, active, sort, limit, cursor });
      return { ...page, rows: page.users };
    },
    (row) => row.id,
  );
  return () => [
    filters(
      textFilter('q', 'Filter by name'),
      choice('state', 'All states', ['Active', 'Inactive']),
    ),
    paged(
      list,
      table(list.rows, userColumns(show), {
        keyOf: list.keyOf,
        sorted: sort,
        marks: (row) => ({ 'aria-current': row.id === show }),
        below: (row) => row.id === show && whole(row),
        otherwise: q || state ? noMatch('user') : nobody,
      }),
    ),
  ];
}
