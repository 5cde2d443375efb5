// Reads the rows of the list of resources. The server applies every filter.

import { get } from '../lib/api.js';
import { resourcesChangedSince } from '../lib/live.js';
import { loadPaged } from '../ui/paging.js';
import { IDS_AT_ONCE, loadOwners } from './resource_owners.js';
import { readerAt } from './resource_past.js';
import { FAILED, PENDING, RECONCILED, kindFilter } from './resource_scope.js';
import { waitsInConditions } from './resource_waits.js';
import { ROW_FIELDS, resourceOf } from './resources.js';

/** @typedef {Resource & {waits: Api['AdapterWait'][]}} Row */
/** @typedef {Row & {owners: Owners}} OwnedRow */
/** @typedef {Api['KindSummary']} Kind */
/** @typedef {(search: string, limit: number, cursor?: string) => Promise<Batch<Row>>} RowReader */

/** @type {Record<string, (row: Row) => string | number>} */
const SORT_KEYS = {
  name: (row) => row.name,
  generation: (row) => row.generation,
  updated_time: (row) => Date.parse(row.updated_time),
};

/** @param {string} search It may be empty. @param {string} condition */
const narrowed = (search, condition) => (search ? `(${search}) and ${condition}` : condition);

/** A kind without adapters never waits. @param {Kind[]} kinds @param {string} search */
function onlyReconciled(kinds, search) {
  const idle = kinds.filter(({ adapters }) => !adapters.length).map(({ kind }) => kind);
  const done = "status.conditions.Reconciled = 'True'";
  const either = idle.length ? `(${done} or kind in ${JSON.stringify(idle)})` : done;
  return narrowed(search, either);
}

/** @param {Params} params @returns {Promise<Batch<Row>>} */
async function readWaiting(params) {
  const page = await get('pending-resources', params);
  return { ...page, rows: page.items.map((one) => ({ ...resourceOf(one), waits: one.waitsFor })) };
}

/** Conditions do not show a failure, so this asks about the rows. @param {Row[]} rows */
async function withExactWaits(rows) {
  const ids = rows.filter(({ waits }) => waits.length).map(({ id }) => id);
  const { rows: exact } = ids.length
    ? await readWaiting({ search: `id in ${JSON.stringify(ids)}` })
    : { rows: [] };
  return rows.map((row) => exact.find(({ id }) => id === row.id) ?? row);
}

/**
 * @param {{kind: Kind, kinds: Kind[]}} scope @param {Route['query']} query @returns {RowReader}
 */
function readerOf({ kind, kinds }, { wait, sort = 'name', as_of: point, tenant }) {
  if (wait && wait !== RECONCILED) {
    const filter = [FAILED, PENDING].includes(wait)
      ? { failed: wait === FAILED }
      : { adapter: wait };
    return (search, limit, cursor) =>
      readWaiting({ ...filter, kind: kindFilter(kind), tenant, search, sort, limit, cursor });
  }
  // A blank cursor asks for the first page and for the cursor of the next.
  return async (search, limit, cursor = ' ') => {
    /** @type {Items<Resource>} */
    const page = await readerAt(point)(kind.path, {
      tenant,
      search: wait ? onlyReconciled(kinds, search) : search,
      order: sort.startsWith('-') ? `${sort.slice(1)} desc` : `${sort} asc`,
      fields: ROW_FIELDS,
      size: Math.min(limit, IDS_AT_ONCE),
      cursor,
    });
    const rows = page.items.map((one) => {
      const own = kinds.find((other) => other.kind === one.kind);
      return { ...one, waits: own ? waitsInConditions(one, own) : [] };
    });
    return {
      rows: point ? rows : await withExactWaits(rows),
      next: page.next_cursor,
      matched: page.total,
    };
  };
}

/**
 * Puts the present state of the changed resources among the other rows. It returns nothing if only
 * the server can tell whether one of them belongs to the rows that have been read.
 * @param {ReadRows<OwnedRow>} old @param {string[]} ids
 * @param {OwnedRow[]} fresh Those of them that the list has now. @param {string} sort
 */
function withChanges({ rows, next, edge }, ids, fresh, sort) {
  const keyOf = SORT_KEYS[sort.replace(/^-/, '')];
  if (!keyOf) return undefined;
  /** @param {Row} a @param {Row} b */
  const compare = (a, b) =>
    (Number(keyOf(a) > keyOf(b)) - Number(keyOf(a) < keyOf(b))) * (sort.startsWith('-') ? -1 : 1);
  const byId = new Map(rows.map((row) => [row.id, row]));
  ids.filter((id) => !fresh.some((row) => row.id === id)).forEach((id) => byId.delete(id));
  for (const row of fresh) {
    const was = byId.get(row.id);
    const side = next && edge && (!was || compare(row, was)) ? compare(row, edge) : -1;
    if (side === 0) return undefined;
    if (side < 0) byId.set(row.id, row);
    else byId.delete(row.id);
  }
  return [...byId.values()].sort(compare);
}

/**
 * @param {{kind: Kind, kinds: Kind[]}} scope @param {Route['query']} query
 * @param {string} search @returns {Promise<Paged<OwnedRow>>}
 */
export function loadRows(scope, query, search) {
  const reader = readerOf(scope, query);
  /** @param {Parameters<RowReader>} request */
  const read = async (...request) => {
    const page = await reader(...request);
    const owners = await loadOwners(page.rows, readerAt(query.as_of));
    return { ...page, rows: page.rows.map((row) => ({ ...row, owners })) };
  };
  /** @param {ReadRows<OwnedRow>} old */
  async function update(old) {
    const ids = query.as_of ? [] : resourcesChangedSince(old.mark);
    if (!ids || ids.length > IDS_AT_ONCE) return undefined;
    if (!ids.length) return old;
    const [fresh, { matched }] = await Promise.all([
      read(narrowed(search, `id in ${JSON.stringify(ids)}`), IDS_AT_ONCE),
      reader(search, 1),
    ]);
    const rows = withChanges(old, ids, fresh.rows, query.sort ?? 'name');
    return rows && { rows, matched };
  }
  return loadPaged(
    'resources',
    (limit, cursor) => read(search, limit, cursor),
    (row) => row.id,
    IDS_AT_ONCE,
    update,
  );
}
