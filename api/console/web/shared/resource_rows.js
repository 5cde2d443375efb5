// Reads the rows of the list of resources. The server applies every filter.

import { get } from '../lib/api.js';
import { loadPaged } from '../ui/paging.js';
import { IDS_AT_ONCE } from './resource_owners.js';
import { readerAt } from './resource_past.js';
import { FAILED, PENDING, RECONCILED, kindFilter } from './resource_scope.js';
import { waitsInConditions } from './resource_waits.js';
import { ROW_FIELDS, resourceOf } from './resources.js';

/** @typedef {Resource & {waits: Api['AdapterWait'][]}} Row */
/** @typedef {Api['KindSummary']} Kind */

/** A kind without adapters never waits. @param {Kind[]} kinds @param {string} search */
function onlyReconciled(kinds, search) {
  const idle = kinds.filter(({ adapters }) => !adapters.length).map(({ kind }) => kind);
  const done = "status.conditions.Reconciled = 'True'";
  const either = idle.length ? `(${done} or kind in ${JSON.stringify(idle)})` : done;
  return search ? `(${search}) and ${either}` : either;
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
 * @param {{kind: Kind, kinds: Kind[]}} scope @param {Route['query']} query
 * @param {string} search @returns {Promise<Paged<Row>>}
 */
export function loadRows({ kind, kinds }, { wait, sort = 'name', as_of: point, tenant }, search) {
  if (wait && wait !== RECONCILED) {
    const filter = [FAILED, PENDING].includes(wait)
      ? { failed: wait === FAILED }
      : { adapter: wait };
    return loadPaged(
      'waiting',
      (limit, cursor) =>
        readWaiting({ ...filter, kind: kindFilter(kind), tenant, search, sort, limit, cursor }),
      (row) => row.id,
    );
  }
  // A blank cursor asks for the first page and for the cursor of the next.
  return loadPaged(
    'all',
    async (limit, cursor = ' ') => {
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
    },
    (row) => row.id,
  );
}
