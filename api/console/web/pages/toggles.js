// The list of toggles.

import { get } from '../lib/api.js';
import { number } from '../lib/format.js';
import { killButton, mayKill } from '../shared/kills.js';
import { toggleStatus, whoHasIt } from '../shared/toggles.js';
import { chip, filters, matches, noMatch, sortedBy, textFilter } from '../ui/filters.js';
import { pageThrough, paged } from '../ui/paging.js';
import { empty, head, named, note } from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['killswitch', 'devices'];

const CHIPS = /** @type {const} */ ([
  ['default', 'On by default'],
  ['kill', 'Killed'],
  ['stale', 'Overdue'],
]);

/** @param {Route} route */
export async function load({ query }) {
  const [{ toggles }, reach] = await Promise.all([get('toggles'), get('reach')]);
  const found = toggles
    .filter(
      (one) =>
        CHIPS.every(([member]) => !query[member] || one[member]) &&
        matches([one.name, one.owner, one.description], query.q),
    )
    .map((one) => ({ ...one, people: reach.toggles[one.name] ?? 0 }))
    .map((one) => ({ ...one, reached: one.kill ? 0 : one.people }));
  const list = await pageThrough(
    'toggles',
    sortedBy(found, query.sort?.replace('people', 'reached')),
    (row) => row.name,
  );
  return () => [
    head('Toggles', 'A toggle turns a feature on for the users who match its rules.'),
    toggles.length
      ? [
          filters(
            textFilter('q', 'Filter by name or owner'),
            CHIPS.map(([member, label]) =>
              chip(member, 'true', label, found.filter((one) => one[member]).length),
            ),
          ),
          paged(
            list,
            table(
              list.rows,
              [
                {
                  title: 'Name',
                  sort: 'name',
                  cell: (row) => [named('toggles', row.name), note(row.description)],
                },
                { title: 'State', look: 'word', cell: toggleStatus },
                {
                  title: 'Who has it',
                  look: 'wide',
                  cell: (row) => (row.kill ? 'Nobody while it is killed' : whoHasIt(row)),
                },
                {
                  title: 'Users',
                  sort: 'people',
                  look: 'num wide',
                  cell: (row) => number(row.reached),
                },
                { title: 'Owner', sort: 'owner', look: 'wide cut', cell: (row) => row.owner },
                { title: 'Expires', sort: 'expires', look: 'num wide', cell: (row) => row.expires },
                mayKill() && {
                  title: '',
                  look: 'num',
                  cell: (row) => killButton({ ...row, kind: 'toggle' }, row.kill),
                },
              ],
              { keyOf: list.keyOf, sorted: query.sort ?? 'name', otherwise: noMatch('toggle') },
            ),
          ),
        ]
      : empty('The policy has no toggles.', 'Add a document of kind Toggle to it.'),
  ];
}
