// Streams: where each begins and ends, and how many records it has.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, number, sum } from '../lib/format.js';
import { PURPOSES, transactionLink } from '../shared/records.js';
import { sortedBy } from '../ui/filters.js';
import { head, link, soft, time } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @type {string[]} */
export const lists = [];
/** Not every stream has a list whose changes are announced. */
export const pollMs = 2000;

/** @param {Route} route */
export async function load({ query: { sort = 'name' } }) {
  const { streams } = await get('streams');
  const records = count(sum(streams.map((stream) => stream.records)), 'record');
  return () => [
    head('Streams', [
      `The journal has ${records} in ${count(streams.length, 'stream')}. `,
      link('#/transactions', 'Open the newest transaction'),
    ]),
    table(
      sortedBy(streams, sort),
      [
        { title: 'Stream', sort: 'name', cell: ({ name }) => link(href('streams', name), name) },
        { title: 'Holds', look: 'wide soft prose', cell: ({ name }) => PURPOSES[name] },
        { title: 'Head', sort: 'head', look: 'num', cell: (row) => number(row.head) },
        { title: 'Floor', sort: 'floor', look: 'num', cell: (row) => number(row.floor) },
        { title: 'Records', sort: 'records', look: 'num', cell: (row) => number(row.records) },
        { title: 'Last write', sort: 'at', look: 'wide', cell: (row) => time(row.at) },
        {
          title: 'Transaction',
          look: 'wide num',
          cell: ({ tx }) => (tx ? transactionLink(tx) : soft('none')),
        },
      ],
      { keyOf: (row) => row.name, sorted: sort },
    ),
    h(
      'p.footnote',
      'The head is the position of the newest record. Up to the floor, compaction and retention ',
      'have removed what is no longer needed. Records counts what the store still has.',
    ),
  ];
}
