// Long lists. "Show more" appends rows, and new rows wait behind a button while someone reads.

import { here } from '../lib/address.js';
import { find, h } from '../lib/dom.js';
import { number } from '../lib/format.js';
import { changeMark } from '../lib/live.js';
import { refresh, state } from '../lib/state.js';

/** The lists as they were last drawn, by name. @type {Map<string, Paged<unknown>>} */
const remembered = new Map();

const isReading = () => scrollY > 100 || find('.paged:is(:hover, :focus-within)');

/**
 * Leaves out the new rows that would push shown rows down.
 * @template Row @param {Paged<Row>} list @param {Row[]} before
 */
function holdBack(list, before) {
  const { rows, keyOf } = list;
  const known = new Set(before.map(keyOf));
  const current = new Set(rows.map(keyOf));
  const last = rows.findLastIndex((row) => known.has(keyOf(row)));
  const isFlooded = last < 0 && list.next && before.length;
  list.rows = isFlooded ? [] : rows.filter((row, i) => i > last || known.has(keyOf(row)));
  list.held = rows.length - list.rows.length;
  if (list.held && list.next) {
    list.rows.push(...before.slice(before.findLastIndex((row) => current.has(keyOf(row))) + 1));
  }
}

/**
 * Reads as many rows as the user has asked for so far.
 * @template Row
 * @param {string} name It tells the lists of one page apart.
 * @param {(limit: number, cursor?: string) => Promise<Batch<Row>>} read
 * @param {(row: Row) => string} keyOf
 * @param {(old: ReadRows<Row>) => Promise<Batch<Row> | undefined>} [update] It brings the rows of
 *   a long list up to date, which saves reading them all again. It returns nothing if it cannot.
 */
export async function loadPaged(name, read, keyOf, step = 50, update = undefined) {
  const address = here({ show: '' });
  const drawn = /** @type {Paged<Row> | undefined} */ (remembered.get(name));
  const before = drawn?.address === address ? drawn : undefined;
  const wanted = before?.wanted ?? step;
  const mark = changeMark();
  const old = wanted > step && (state.unasked || before?.isContinued) && before?.read;
  // New rows would make the list grow without end.
  const updated = old && old.rows.length <= wanted + step && (await update?.(old));
  /** @type {ReadRows<Row>} */
  let all = updated ? { ...old, ...updated, mark } : { rows: [], mark };
  for (let isFirst = !updated; isFirst || (all.next && all.rows.length < wanted); isFirst = false) {
    const { rows, next, matched } = await read(Math.min(wanted - all.rows.length, 500), all.next);
    const keys = new Set(rows.map(keyOf));
    const earlier = all.rows.filter((row) => !keys.has(keyOf(row)));
    all = { rows: [...earlier, ...rows], next, matched, edge: rows.at(-1) ?? all.edge, mark };
  }
  const { rows, next, matched } = all;
  /** @type {Paged<Row>} */
  const list = { name, address, rows, next, matched, read: all, keyOf, step, wanted, held: 0 };
  if (before && state.unasked && isReading()) holdBack(list, before.rows);
  return list;
}

/**
 * Pages a list that the server sends whole.
 * @template Row @param {string} name @param {Row[]} all @param {(row: Row) => string} keyOf
 */
export const pageThrough = (name, all, keyOf) =>
  loadPaged(
    name,
    async (limit, cursor = '0') => {
      const end = Number(cursor) + limit;
      const next = end < all.length ? String(end) : undefined;
      return { rows: all.slice(Number(cursor), end), next, matched: all.length };
    },
    keyOf,
  );

/** @template Row @param {Paged<Row>} list @param {Child} content */
export function paged(list, content, more = 'Show more') {
  const { rows, held, next, matched } = list;
  remembered.set(list.name, list);
  const showMore = () => {
    list.wanted += list.step;
    list.isContinued = true;
    refresh();
  };
  const showNew = () => {
    find('.paged:has(.fresh)')?.scrollIntoView();
    list.isContinued = true;
    refresh();
  };
  return h(
    'div.paged',
    h(
      'div',
      { class: held > 0 && 'fresh', 'aria-live': 'polite' },
      held > 0 && h('button.btn.go', { onclick: showNew }, `${number(held)} new`),
    ),
    content,
    next &&
      h(
        'p.more',
        number(rows.length),
        matched ? ` of ${number(matched)}` : '',
        ' shown',
        h('button.btn', { onclick: showMore }, more),
      ),
  );
}
