// One transaction with its audit entries and its records. Without a number it shows the newest.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h, valuesOf } from '../lib/dom.js';
import { count, number, some } from '../lib/format.js';
import { decoded, moment, recordTable } from '../shared/records.js';
import { read } from '../shared/resources.js';
import { empty, facts, head, link, part, quote, say, time, under } from '../ui/parts.js';

/** @type {string[]} */
export const lists = [];
/** A transaction never changes, but another may follow it. */
export const pollMs = 5000;

/** @param {Api['JournalRecord']} row */
function auditEntry(row) {
  const { actor, action, target, ip, requestId, details = {} } = decoded(row);
  const { reason, 'halo.records': covered, ...rest } = details;
  const shown = Object.entries(rest).filter(([name]) => name !== 'halo.sha256');
  return h(
    'div',
    { key: row.position },
    h('h3', `Entry ${number(row.position)}: ${action}`),
    facts({
      Actor: actor && h('bdi', actor),
      Target: target && link(href('audit', '', { target }), h('bdi', target)),
      Reason: quote(reason),
      From: ip,
      Request: requestId,
      Covers: covered,
      Details: shown.map((pair) => pair.join(': ')).join(', '),
    }),
  );
}

/** @param {number} newest */
const jump = (newest) =>
  h(
    'form.filter.jump',
    {
      onsubmit(event) {
        event.preventDefault();
        location.hash = href('transactions', String(Number(valuesOf(event.target).tx)));
      },
    },
    h('input', {
      name: 'tx',
      type: 'number',
      min: 1,
      required: true,
      'aria-label': 'Number of a transaction',
      placeholder: `Transaction, 1 to ${number(newest)}`,
    }),
    h('button.btn', 'Open'),
  );

/** @param {string} label @param {number} tx */
const step = (label, tx) => h('a.btn', { href: href('transactions', String(tx)) }, label);

/** @param {Api['Transaction']} transaction */
const leftOut = ({ streams }) =>
  streams.map(
    ({ name, next }) =>
      next &&
      h(
        'p.more',
        link(href('streams', name, { from: next }), `More of its records in ${name}`),
        `They begin at position ${number(next)}.`,
      ),
  );

const newestNumber = async () =>
  Math.max(...(await get('streams')).streams.map((stream) => stream.tx ?? 0));

/** @param {Route} route */
export async function load({ id, query }) {
  const wanted = id || (await newestNumber());
  if (!wanted) {
    return () => [head('Transactions'), empty('The journal is empty.', 'Each write adds one.')];
  }
  /** @type {Api['Transaction']} */
  const transaction = await read('transactions/{tx}', { tx: wanted });
  const { tx, newest, streams, compactedStreams } = transaction;
  const rows = streams.flatMap((stream) => stream.records);
  const entries = rows.filter((row) => row.stream === 'audit');
  const atLeast = streams.some((stream) => stream.next) ? 'more than ' : '';
  return () => [
    head(
      id ? under('transactions', 'Transactions', number(tx)) : 'Transactions',
      [
        tx === newest ? `The newest transaction is ${number(tx)}. ` : '',
        rows.length > 0 && [
          `It committed ${atLeast}${count(rows.length, 'record')} at `,
          time(rows[0].at, moment),
          '.',
        ],
      ],
      tx > 1 && step('Previous', tx - 1),
      tx < newest && step('Next', tx + 1),
    ),
    compactedStreams.length > 0 &&
      say(
        'none',
        'Some of its records may be gone.',
        `Compaction or retention has passed it in ${some(compactedStreams)}.`,
      ),
    jump(newest),
    part(
      entries.length > 1 ? 'Audit entries' : 'Audit entry',
      entries.length > 1 && 'Writes that wait together share one transaction',
      entries.length
        ? h('div.halves', entries.map(auditEntry))
        : empty('It has no audit entry.', 'Reports and routine background work are not audited.'),
    ),
    part(
      'Records',
      rows.some((row) => row.stream === 'resources') &&
        link(href('resources', '', { as_of: tx }), 'Resources after this transaction'),
      recordTable(rows, query.show, 'transaction', empty('None of its records is left.')),
      leftOut(transaction),
    ),
  ];
}
