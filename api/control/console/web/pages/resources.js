// Resources: each kind's list, with what every resource waits for, now or at an earlier point.

import { here, href } from '../lib/address.js';
import { get, statusOf } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capital, count, number, some } from '../lib/format.js';
import { may } from '../lib/state.js';
import { createButton } from '../shared/resource_actions.js';
import {
  loadResource,
  resourceFacts,
  resourceHistory,
  standing,
} from '../shared/resource_detail.js';
import {
  pastNeedsAdmin,
  pastNotice,
  readPast,
  refusedPoint,
  timePicker,
  whyRefused,
} from '../shared/resource_past.js';
import { revertButton } from '../shared/resource_undo.js';
import {
  PROGRESS,
  conditionOf,
  kindName,
  pluralName,
  read,
  resourceOf,
  resourceState,
} from '../shared/resources.js';
import { chip, filters, noMatch, tabs, textFilter } from '../ui/filters.js';
import { loadPaged, paged } from '../ui/paging.js';
import {
  columns,
  empty,
  head,
  icon,
  link,
  mistake,
  named,
  note,
  status,
  time,
  under,
} from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['resources'];

/** @typedef {Resource & {waits: Api['AdapterWait'][]}} Row */

/** Other text is an expression of the search language. @param {string} text */
const isName = (text) => /^[\w-]*$/.test(text);

/** @param {Params} params @returns {Promise<Batch<Row>>} */
async function readWaiting(params) {
  const page = await get('pending-resources', params);
  return { ...page, rows: page.items.map((one) => ({ ...resourceOf(one), waits: one.waitsFor })) };
}

/**
 * Derives the waits from the conditions, which cannot tell a failure from work in progress.
 * @param {Resource} resource @param {Api['KindSummary']} kind @returns {Api['AdapterWait'][]}
 */
const waitsOf = (resource, kind) =>
  kind.adapters.flatMap(({ name: adapter, condition }) => {
    const last = conditionOf(resource, condition);
    const isCurrent = last?.observed_generation === resource.generation;
    if (isCurrent && last.status === 'True' && !resource.deleted_time) return [];
    return { adapter, state: (isCurrent && 'working') || (last ? 'behind' : 'missing') };
  });

/** @param {Api['KindSummary']} kind @param {Route['query']} query @returns {Promise<Paged<Row>>} */
async function loadRows(kind, { q = '', wait, sort = 'name', as_of: point }) {
  const text = q.trim();
  if (wait) {
    const filter = {
      kind: kind.kind,
      q,
      ...(wait === ':failed' ? { failed: true } : { adapter: wait }),
    };
    return loadPaged(
      'waiting',
      (limit, cursor) =>
        readWaiting({ ...filter, limit, cursor, sort: sort === '-name' ? sort : '' }),
      (row) => row.id,
    );
  }
  const exact = await Promise.all([
    kind.pending && !point
      ? readWaiting({ kind: kind.kind, q: isName(text) ? text : '' })
      : undefined,
    kind.failed && !point ? readWaiting({ kind: kind.kind, failed: true, limit: 1000 }) : undefined,
  ]);
  const known = new Map(exact.flatMap((page) => page?.rows ?? []).map((row) => [row.id, row]));
  // A blank cursor asks for the first page and for the cursor of the next.
  return loadPaged(
    'all',
    async (limit, cursor = ' ') => {
      /** @type {Items<Resource>} */
      const page = await (point ? readPast : read)(kind.path, {
        as_of: point,
        search: text && isName(text) ? `name ilike '%${text}%'` : text,
        order: sort.startsWith('-') ? `${sort.slice(1)} desc` : `${sort} asc`,
        fields: 'name,generation,updated_time,deleted_time,status.conditions',
        size: Math.min(limit, 100),
        cursor,
      });
      const rows = page.items.map(
        (one) => known.get(one.id) ?? { ...one, waits: waitsOf(one, kind) },
      );
      return { rows, next: page.next_cursor, matched: page.total };
    },
    (row) => row.id,
  );
}

/** @param {Row[]} rows @param {Api['KindSummary']} kind @param {Route['query']} query */
function matrix(rows, kind, { show, wait, sort = 'name', as_of: point }) {
  const hasRoom = !point && matchMedia('(min-width: 1280px)').matches;
  const adapters = kind.adapters.length <= 6 ? kind.adapters : [];
  /** @param {Row} row @param {string} name */
  const progress = (row, name) => row.waits.find((one) => one.adapter === name)?.state ?? 'done';
  return [
    table(
      rows,
      [
        {
          title: 'Name',
          sort: 'name',
          cell: ({ id, name }) =>
            link(
              hasRoom && id !== show ? here({ show: id }) : href('resources', id, { as_of: point }),
              name,
            ),
        },
        {
          title: 'Generation',
          sort: wait ? undefined : 'generation',
          look: 'num wide',
          cell: (row) => row.generation,
        },
        {
          title: 'State',
          look: 'state',
          cell: (row) => [
            status(...resourceState(row, row.waits, Boolean(point))),
            h(
              adapters.length ? 'span.thin' : 'span',
              note(
                some(
                  row.waits.map((one) => one.adapter),
                  2,
                ),
              ),
            ),
          ],
        },
        ...adapters.map(({ name }) => ({
          title: name,
          look: 'c wide',
          cell: (/** @type {Row} */ row) => icon(...PROGRESS[progress(row, name)]),
        })),
        !show && {
          title: 'Changed',
          sort: wait ? undefined : 'updated_time',
          look: 'num wide',
          cell: (row) => time(row.updated_time),
        },
        Boolean(point) && { title: '', look: 'num', cell: (row) => revertButton(row) },
      ],
      {
        keyOf: (row) => row.id,
        sorted: sort,
        marks: (row) => ({ 'aria-current': row.id === show }),
      },
    ),
    adapters.length > 0 &&
      h(
        'p.more.wide',
        status(...PROGRESS.done),
        status('busy', `in progress, ${point ? 'failed, ' : ''}or at an older generation`),
        status(...PROGRESS.missing),
        !point && status(...PROGRESS.failed),
      ),
  ];
}

/** @param {import('../shared/resource_detail.js').Detail} detail */
const preview = (detail) =>
  h(
    'section.preview.stack',
    { 'aria-label': detail.name },
    h(
      'div.ends',
      h('h2', detail.name),
      h(
        'span.num',
        named('resources', detail.id, 'Open'),
        '\u00a0·\u00a0',
        link(here({ show: '' }), 'Close'),
      ),
    ),
    h('p', standing(detail)),
    detail.resource && resourceFacts(detail.resource),
    h('h3', 'History'),
    resourceHistory(detail),
  );

/** @param {Api['KindSummary']} kind @param {Route['query']} query */
const search = (kind, { wait, as_of: point }) =>
  filters(
    textFilter('q', 'Search resources', {
      placeholder: wait ? 'Name' : "Name, or labels.tier = 'prod' and Enter",
      isReady: isName,
      maxlength: wait ? 128 : 4096,
      style: 'flex-basis: 360px',
    }),
    !point &&
      kind.adapters.map(
        ({ name, waiting }) =>
          (waiting > 0 || wait === name) && chip('wait', name, `Waiting for ${name}`, waiting),
      ),
    !point &&
      (kind.failed > 0 || wait === ':failed') &&
      chip('wait', ':failed', 'Failed', kind.failed),
  );

/** @param {Api['KindSummary']} kind @returns {Promise<View>} */
async function loadRemoved(kind) {
  /** @type {Items<Revision & {resource: Resource}> & {complete: boolean}} */
  const { items, complete } = await read('/api/hyperfleet/v1/resources/removed', {
    kind: kind.kind,
    limit: 100,
  });
  return () => [
    head(
      under(
        `resources?kind=${encodeURIComponent(kind.kind)}`,
        'Resources',
        `Removed ${pluralName(kind)}`,
      ),
      'Open one to see its history and to restore it.',
    ),
    table(
      items,
      [
        { title: 'Name', cell: ({ resource }) => named('resources', resource.id, resource.name) },
        { title: 'Deleted by', cell: ({ resource, actor }) => resource.deleted_by ?? actor },
        { title: 'Removed', look: 'num', cell: (row) => time(row.time) },
      ],
      { otherwise: empty(`The journal has no removed ${pluralName(kind)}.`) },
    ),
    !complete && h('p.more', 'Older ones are not shown. The audit links to them.'),
  ];
}

/** @param {Api['KindSummary'][]} kinds @param {Api['KindSummary']} kind @param {string} [point] */
const kindTabs = (kinds, kind, point) =>
  tabs(
    'Kinds',
    kinds.map((one) => ({
      title: capital(pluralName(one)),
      total: point ? undefined : one.total,
      address: href('resources', '', { kind: one.kind, as_of: point }),
      isCurrent: one === kind,
    })),
  );

/**
 * The counts of `kinds` and the list of pending resources know only the present.
 * @param {Api['KindSummary'][]} kinds @param {Api['KindSummary']} kind
 * @param {Route['query']} asked @param {string} point @returns {Promise<View>}
 */
async function loadPast(kinds, kind, { q, sort }, point) {
  const query = { q, sort, as_of: point };
  const list = await loadRows(kind, query).catch(refusedPoint);
  const nothing = q
    ? noMatch(kindName(kind.kind), { kind: kind.kind, as_of: point })
    : empty(`There were no ${pluralName(kind)}.`);
  const total = list instanceof Error || q ? undefined : list.matched;
  return () => [
    head(
      'Resources',
      total !== undefined && `Halo held ${count(total, kindName(kind.kind), pluralName(kind))}.`,
    ),
    pastNotice(point),
    timePicker(point),
    kindTabs(kinds, kind, point),
    search(kind, query),
    list instanceof Error
      ? whyRefused(list)
      : paged(list, list.rows.length ? matrix(list.rows, kind, query) : nothing),
  ];
}

/** @param {Route} route @returns {Promise<View>} */
export async function load({ query }) {
  const { kinds } = await get('kinds');
  const kind = kinds.find((one) => one.kind === query.kind) ?? kinds[0];
  if (!kind) return () => [head('Resources'), empty('The server has no kinds of resources.')];
  if (query.as_of) return may('admin') ? loadPast(kinds, kind, query, query.as_of) : pastNeedsAdmin;
  if (query.removed) return loadRemoved(kind);
  const [list, detail] = await Promise.all([
    loadRows(kind, query).catch((/** @type {Error} */ error) =>
      statusOf(error) === 400 ? error : Promise.reject(error),
    ),
    query.show && loadResource(query.show),
  ]);
  const { total, pending, failed, parent } = kind;
  const all = count(total, kindName(kind.kind), pluralName(kind));
  const nothing = total
    ? noMatch(kindName(kind.kind), { kind: kind.kind })
    : empty(
        `There are no ${pluralName(kind)}.`,
        'An administrator can create one ',
        parent ? `on the page of its ${kindName(parent)}.` : 'here.',
      );
  return () => [
    head(
      'Resources',
      `Halo holds ${all}` +
        (kind.adapters.length && total
          ? `: ${number(total - pending)} reconciled, ${number(pending - failed)} pending, ` +
            `${number(failed)} failed.`
          : '.'),
      !parent && createButton(kind),
    ),
    timePicker(undefined),
    kindTabs(kinds, kind),
    total > 0 && search(kind, query),
    list instanceof Error
      ? mistake(list.message)
      : columns(
          paged(list, list.rows.length ? matrix(list.rows, kind, query) : nothing),
          detail && preview(detail),
        ),
    note(
      link(
        href('resources', '', { kind: kind.kind, removed: 'true' }),
        `Removed ${pluralName(kind)}`,
      ),
    ),
  ];
}
