// Reads what belongs to a resource: its owners, children, targets and referrers.

import { statusOf } from '../lib/api.js';
import { loadPaged } from '../ui/paging.js';
import { loadOwners, ownersOf, readByIds } from './resource_owners.js';
import { readerAt } from './resource_past.js';
import { waitsInConditions, waitsInReports } from './resource_waits.js';
import { RESOURCE, ROW_FIELDS, read } from './resources.js';

const STEP = 10;
/** A child shows so many resources of each of its own relations. */
const SHOWN_BELOW_CHILD = 3;
/** Each relation of each child costs a request, so a branch reads at most so many of them. */
const MOST_REQUESTS = 30;

/** @typedef {Api['KindSummary']} Kind */
/** @typedef {{kind: Kind, type?: string}} Relation With a reference type, it means referrers. */
/** @typedef {Resource & {waits?: Api['AdapterWait'][], below?: Group[]}} Member */
/** @typedef {Relation & Batch<Member>} Group */
/** @typedef {Relation & {list: Paged<Member>, isCut: boolean}} Branch */
/** @typedef {{id: string, kind: string, member?: Member}} Target It may be closed to the user. */
/** @typedef {{kinds: Kind[], point?: string}} Source */
/** @typedef {Awaited<ReturnType<typeof loadTree>>} Tree */

/** The totals of kinds know only the present. @param {string} name @param {Source} source */
function relationsOf(name, { kinds, point }) {
  const used = kinds.filter(({ total }) => point || total > 0);
  /** @type {Relation[]} */
  const children = used.filter(({ parent }) => parent === name).map((kind) => ({ kind }));
  const referrers = used.flatMap((kind) =>
    (kind.references ?? [])
      .filter(({ target_kind: target }) => target === name)
      .map(({ ref_type: type }) => ({ kind, type })),
  );
  return children.concat(referrers);
}

/** @param {string} id */
export const childSearch = (id) => `owner_id = '${id}'`;

/**
 * A blank cursor asks for the first page and for the cursor of the next.
 * @param {string} id @param {Relation} relation @param {Source} source @param {number} limit
 * @returns {Promise<Batch<Member>>}
 */
async function readRelated(id, { kind, type }, { point }, limit, cursor = ' ') {
  /** @type {Items<Resource>} */
  const page = await readerAt(point)(kind.path, {
    ...(type ? { ref_type: type, ref_target_id: id } : { search: childSearch(id) }),
    order: 'name asc',
    fields: ROW_FIELDS,
    size: Math.min(limit, 100),
    cursor,
  });
  return { rows: page.items, next: page.next_cursor, matched: page.total };
}

/**
 * @param {string} id @param {Relation} relation @param {Source} source @returns {Promise<Branch>}
 */
async function loadBranch(id, relation, source) {
  const { kind, type } = relation;
  const list = await loadPaged(
    `related ${kind.kind} ${type}`,
    (limit, cursor) => readRelated(id, relation, source, limit, cursor),
    (row) => row.id,
    STEP,
  );
  const inner = type ? [] : relationsOf(kind.kind, source);
  if (!inner.length) return { ...relation, list, isCut: false };
  // Requests for the past take turns, so a page of the past stops at the children.
  const unfolded = source.point ? [] : list.rows.slice(0, MOST_REQUESTS / inner.length);
  /** @param {Member} child @param {Relation} one */
  const readGroup = async (child, one) => ({
    ...one,
    ...(await readRelated(child.id, one, source, SHOWN_BELOW_CHILD)),
  });
  await Promise.all(
    unfolded.map(async (child) => {
      child.below = await Promise.all(inner.map((one) => readGroup(child, one)));
    }),
  );
  return { ...relation, list, isCut: unfolded.length < list.rows.length };
}

/** @param {string} type @param {Target[]} all @param {Source} source */
async function loadTargets(type, all, { point }) {
  /** @type {(limit: number, cursor?: string) => Promise<Batch<Target>>} */
  const readSome = async (limit, cursor = '0') => {
    const end = Number(cursor) + limit;
    const some = all.slice(Number(cursor), end);
    const ids = some.map(({ id }) => id);
    const found = await readByIds(ids, readerAt(point));
    const rows = some.map((one) => ({ ...one, member: found.find(({ id }) => id === one.id) }));
    return { rows, next: end < all.length ? String(end) : undefined, matched: all.length };
  };
  return { type, list: await loadPaged(`targets ${type}`, readSome, (row) => row.id, STEP) };
}

/**
 * Only the reports show a failure, so this reads them if the kind has one.
 * @param {Member} member @param {Source} source
 */
async function readWaits(member, { kinds, point }) {
  const kind = kinds.find((one) => one.kind === member.kind);
  const waits = kind ? waitsInConditions(member, kind) : [];
  if (!waits.length || !kind?.failed || point) return waits;
  try {
    /** @type {Items<AdapterReport>} */
    const { items } = await read(`${RESOURCE}/statuses`, { id: member.id, size: 100 });
    const required = kind.adapters.map(({ name }) => name);
    return waitsInReports(member, required, items);
  } catch (error) {
    // It has been removed since the list was read, and that change loads the page again.
    if (statusOf(error) === 404) return waits;
    throw error;
  }
}

/** @param {Member} self @param {Kind[]} kinds @param {string} [point] It reads the past. */
export async function loadTree(self, kinds, point) {
  const source = { kinds, point };
  const [branches, targets] = await Promise.all([
    Promise.all(relationsOf(self.kind, source).map((one) => loadBranch(self.id, one, source))),
    Promise.all(
      Object.entries(self.references ?? {}).map(([type, all]) => loadTargets(type, all, source)),
    ),
  ]);
  const related = branches.flatMap(({ list }) => list.rows);
  const members = [
    ...related,
    ...related.flatMap(({ below = [] }) => below.flatMap(({ rows }) => rows)),
    ...targets.flatMap(({ list }) => list.rows.flatMap(({ member }) => member ?? [])),
  ];
  const owners = await loadOwners([self, ...members], readerAt(point));
  /** @type {Member[]} */
  const above = ownersOf(self, owners);
  await Promise.all(
    [...above, ...members].map(async (member) => {
      member.waits = await readWaits(member, source);
    }),
  );
  return { self, above, branches, targets, owners };
}
