// Users: everyone who has enrolled a device.

import { get } from '../lib/api.js';
import { number } from '../lib/format.js';
import { state } from '../lib/state.js';
import { notSetUp } from '../shared/features.js';
import { userTabs } from '../shared/user_tabs.js';
import { filters, textFilter } from '../ui/filters.js';
import { loadPaged, paged } from '../ui/paging.js';
import { empty, head, named, time } from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['devices', 'fleet', 'directory'];

/** @param {Route} route */
export async function load({ query: { q = '', sort = 'id' } }) {
  const list = await loadPaged(
    'users',
    async (limit, cursor) => {
      const page = await get('users', { q, sort, limit, cursor });
      return { ...page, rows: page.users };
    },
    (row) => row.id,
  );
  const directory = state.me.features.directory
    ? await get('directory').catch(() => undefined)
    : undefined;
  const otherwise = q.trim()
    ? empty('Nobody with a device matches.', 'Open the page of ', named('users', q.trim()), '.')
    : empty('Nobody has enrolled a device.');
  return () => [
    head('Users', 'These users have enrolled a device. To open anybody else, type their whole id.'),
    notSetUp('devices'),
    userTabs('devices', directory),
    filters(textFilter('q', 'Filter by id or ring')),
    paged(
      list,
      table(
        list.rows,
        [
          { title: 'User', sort: 'id', cell: (row) => named('users', row.id) },
          { title: 'Ring', sort: 'ring', look: 'state', cell: (row) => row.ring },
          {
            title: 'Enrolled devices',
            sort: 'devices',
            look: 'num',
            cell: (row) => number(row.devices),
          },
          {
            title: 'Last seen',
            sort: 'lastSeen',
            look: 'num wide',
            cell: (row) => time(row.lastSeen),
          },
        ],
        { keyOf: list.keyOf, sorted: sort, otherwise },
      ),
    ),
  ];
}
