// One stream: a live tail of its decoded records, or its records from a position on.

import { href } from '../lib/address.js';
import { h } from '../lib/dom.js';
import { number } from '../lib/format.js';
import { PURPOSES, idOf, recordTable } from '../shared/records.js';
import { read } from '../shared/resources.js';
import { filters, tabs, textFilter } from '../ui/filters.js';
import { loadPaged, paged } from '../ui/paging.js';
import { empty, head, mistake, under } from '../ui/parts.js';

/** @type {string[]} */
export const lists = [];
/** Not every stream has a list whose changes are announced. */
export const pollMs = 1000;

/** A read from here returns only the head and the floor. */
const BEYOND_THE_HEAD = Number.MAX_SAFE_INTEGER;

/**
 * @param {string} name @param {number} from @param {number} limit
 * @returns {Promise<Api['RecordPage']>}
 */
const readRecords = (name, from, limit) =>
  read('streams/{name}/records', { name, from, limit, below_floor: true });

/**
 * Reads the records up to `last`, newest first. It stops at the floor, because gaps begin there.
 * @param {Api['RecordPage']} ends @param {number} limit @param {number} last
 */
async function readBackwards({ stream, floor }, limit, last) {
  const oldest = Math.max(floor, 1);
  const first = Math.max(oldest, last - limit + 1);
  const rows = [];
  // A page of large records ends early.
  for (let from = first; from <= last; ) {
    const page = await readRecords(stream, from, last - from + 1);
    rows.push(...page.records.filter((row) => row.position <= last));
    from = page.next ?? Infinity;
  }
  return { rows: rows.reverse(), next: first > oldest ? String(first - 1) : undefined };
}

/** @param {string} name @param {number} limit @param {number} from */
async function readForwards(name, limit, from) {
  const { records, next } = await readRecords(name, from, limit);
  return { rows: records, next: next ? String(next) : undefined };
}

/** @param {Route} route */
export async function load({ id: name, query }) {
  const typed = query.from?.replace(/[\s,]/g, '') ?? '';
  const from = /^\d{1,15}$/.test(typed) ? Math.max(Number(typed), 1) : 0;
  const ends = await readRecords(name, BEYOND_THE_HEAD, 1);
  const list = await loadPaged(
    'records',
    (limit, cursor) =>
      from
        ? readForwards(name, limit, Number(cursor ?? from))
        : readBackwards(ends, limit, Number(cursor ?? ends.head)),
    (row) => idOf(row),
  );
  const nothing = ends.head
    ? empty('No record is at or after this position.', `The head is ${number(ends.head)}.`)
    : empty('This stream has no records yet.', 'They appear here as they are committed.');
  return () => [
    head(
      under('streams', 'Streams', name),
      `${PURPOSES[name] ?? 'Records'}. Head ${number(ends.head)}, floor ${number(ends.floor)}.`,
    ),
    tabs('Order of records', [
      { title: 'Live tail', address: href('streams', name), isCurrent: !from },
      { title: 'Oldest first', address: href('streams', name, { from: 1 }), isCurrent: from > 0 },
    ]),
    filters(textFilter('from', 'From position', { inputmode: 'numeric', maxlength: 20 })),
    mistake(typed && !from && 'A position is a whole number.'),
    paged(
      list,
      recordTable(list.rows, query.show, 'stream', nothing),
      from ? 'Show newer' : 'Show older',
    ),
    h(
      'p.footnote',
      'Open a position to see its whole record. Secrets are shown as ***.',
      ends.floor > 1 &&
        ' The live tail ends at the floor. “Oldest first” also has what is left below it.',
    ),
  ];
}
