// Resources: the list of one kind or of all, with what every resource waits for, now or at an
// earlier point.

import { here, href } from '../lib/address.js';
import { get, statusOf } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capital, count, grantText, lastLine, number, some } from '../lib/format.js';
import { may, state } from '../lib/state.js';
import { offeredKinds, openingKind } from '../shared/kind_choice.js';
import { createButton } from '../shared/resource_actions.js';
import { deletionNote, deletionNotice } from '../shared/resource_deletion.js';
import {
  loadResource,
  resourceFacts,
  resourceHistory,
  standing,
} from '../shared/resource_detail.js';
import { loadOwners, ownerLinks } from '../shared/resource_owners.js';
import {
  pastNeedsAdmin,
  pastNotice,
  refusedPoint,
  timePicker,
  whyRefused,
} from '../shared/resource_past.js';
import { loadRows } from '../shared/resource_rows.js';
import {
  ALL_KINDS,
  FAILED,
  PENDING,
  RECONCILED,
  countOf,
  kindNamed,
} from '../shared/resource_scope.js';
import { isName, needsAllKinds, searchOf } from '../shared/resource_search.js';
import { revertButton } from '../shared/resource_undo.js';
import { progressOf } from '../shared/resource_waits.js';
import { PROGRESS, isPaused, kindName, pluralName, resourceState } from '../shared/resources.js';
import {
  loadTenants,
  mayChoose,
  rememberTenant,
  storedNote,
  tenantChoice,
  tenantNote,
} from '../shared/tenants.js';
import { chip, filters, noMatch, tabs, textFilter } from '../ui/filters.js';
import { paged } from '../ui/paging.js';
import {
  columns,
  empty,
  head,
  icon,
  link,
  mistake,
  note,
  quote,
  status,
  time,
} from '../ui/parts.js';
import { table } from '../ui/table.js';
import { loadRemoved } from './resources_removed.js';

export const lists = ['resources', 'kinds'];

/** @typedef {import('../shared/resource_rows.js').OwnedRow} Row */

/** @param {Api['KindSummary']} kind */
const nounOf = ({ kind }) => (kind === ALL_KINDS ? 'resource' : kindName(kind));

/** @param {Row} row @param {boolean} hasMatrix Other columns show the adapters. */
function waitNotes({ waits }, hasMatrix) {
  const message = waits.find((one) => one.notYet)?.message;
  const adapters = waits.map((one) => one.adapter);
  return [
    h(hasMatrix ? 'span.thin' : 'span', note(some(adapters, 2))),
    message && h('small.line.brief', quote(lastLine(message))),
  ];
}

/**
 * @param {Row[]} rows @param {Api['KindSummary']} kind
 * @param {Route['query']} query
 */
function matrix(rows, kind, { show, sort = 'name', as_of: point }) {
  const hasRoom = !point && matchMedia('(min-width: 1280px)').matches;
  const adapters = kind.adapters.length <= 6 ? kind.adapters : [];
  /** @param {Row} row */
  const address = ({ id }) =>
    hasRoom && id !== show ? here({ show: id }) : href('resources', id, { as_of: point });
  /** @param {Row} row @param {string} name */
  const progress = (row, name) => progressOf(row.waits.find((one) => one.adapter === name));
  return [
    table(
      rows,
      [
        {
          title: 'Name',
          sort: 'name',
          cell: (row) => [link(address(row), row.name), tenantNote(row)],
        },
        kind.kind === ALL_KINDS && { title: 'Kind', cell: (row) => row.kind },
        rows.some((row) => row.owner_references) && {
          title: 'Owner',
          cell: (row) => ownerLinks(row, row.owners, point),
        },
        {
          title: 'Generation',
          sort: 'generation',
          look: 'num wide',
          cell: (row) => row.generation,
        },
        {
          title: 'State',
          look: 'state',
          cell: (row) => [
            status(...resourceState(row, row.waits, Boolean(point))),
            deletionNote(row),
            !isPaused(row) && waitNotes(row, adapters.length > 0),
          ],
        },
        ...adapters.map(({ name }) => ({
          title: name,
          look: 'c wide',
          cell: (/** @type {Row} */ row) => icon(...PROGRESS[progress(row, name)]),
        })),
        !show && {
          title: 'Changed',
          sort: 'updated_time',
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
        status('busy', `in progress, waiting, ${point ? 'failed, ' : ''}or at an older generation`),
        status(...PROGRESS.missing),
        !point && status(...PROGRESS.failed),
      ),
  ];
}

/** @param {ResourceDetail} detail @param {Owners} owners */
const preview = (detail, owners) =>
  h(
    'section.preview.stack',
    { 'aria-label': detail.name },
    h(
      'div.ends',
      h('h2', detail.name),
      h('span.num', link(href('resources', detail.id), 'Open'), '\u00a0·\u00a0', closePreview()),
    ),
    h('p', standing(detail)),
    detail.resource && [deletionNotice(detail.resource), resourceFacts(detail.resource, owners)],
    h('h3', 'History'),
    resourceHistory(detail),
  );

const closePreview = () => link(here({ show: '' }), 'Close');

/** @param {string} id */
const missingPreview = (id) =>
  h(
    'section.preview.stack',
    { 'aria-label': 'Not found' },
    h('div.ends', h('h2', 'Not found'), h('span.num', closePreview())),
    h('p', 'No resource that you may read has the id ', h('code', id), '.'),
  );

/**
 * A chip stays while the user searches, and counts what it would then list.
 * @param {Api['KindSummary']} kind @param {Api['KindSummary']} found @param {string} [chosen]
 */
const stateChips = (kind, found, chosen) =>
  [
    [RECONCILED, 'Reconciled'],
    [PENDING, 'Pending'],
    [FAILED, 'Failed'],
    ...kind.adapters.map(({ name }) => [name, `Waiting for ${name}`]),
  ].map(
    ([wait, label]) =>
      (wait === chosen || (kind.pending > 0 && countOf(kind, wait) > 0)) &&
      chip('wait', wait, label, countOf(found, wait)),
  );

/** @param {Child[]} chips */
const search = (...chips) =>
  filters(
    textFilter('q', 'Search resources', {
      placeholder: "Name, id, or labels.tier = 'prod' and Enter",
      isReady: isName,
      maxlength: 4096,
      style: 'flex-basis: 360px',
    }),
    chips,
  );

/** @param {ResourceScope} scope @param {string} [point] */
const kindTabs = ({ kinds, kind, tenant }, point) =>
  tabs(
    'Kinds',
    [...new Set([...offeredKinds(kinds), kind])].map((one) => ({
      title: one.kind === ALL_KINDS ? 'All kinds' : capital(pluralName(one)),
      total: point ? undefined : one.total,
      address: href('resources', '', { kind: one.kind, tenant, as_of: point }),
      isCurrent: one === kind,
    })),
  );

/**
 * The counts of `kinds` and the list of pending resources know only the present.
 * @param {ResourceScope} scope
 * @param {Route['query']} asked @param {string} point @returns {Promise<View>}
 */
async function loadPast(scope, { q, sort }, point) {
  const { kind, tenant, known } = scope;
  const query = { q, sort, tenant, as_of: point };
  const list = await searchOf(query)
    .then((search) => loadRows(scope, query, search))
    .catch(refusedPoint);
  const nothing = q
    ? noMatch(nounOf(kind), { kind: kind.kind, tenant, as_of: point })
    : empty(`There were no ${pluralName(kind)}.`);
  const total = list instanceof Error || q ? undefined : list.matched;
  return () => [
    head(
      'Resources',
      total !== undefined && `Halo held ${count(total, nounOf(kind), pluralName(kind))}.`,
      tenantChoice(known, tenant),
    ),
    pastNotice(point),
    timePicker(point),
    kindTabs(scope, point),
    search(),
    list instanceof Error
      ? whyRefused(list)
      : paged(list, list.rows.length ? matrix(list.rows, kind, query) : nothing),
  ];
}

const toKinds = () => h('a.btn', { href: href('kinds') }, 'Kinds');

/** @param {ResourceScope} scope */
const newButton = ({ kind, kinds, tenant }) =>
  offeredKinds(kinds).includes(kind) && createButton(kind, kinds, tenant);

/** @param {ResourceScope} scope */
const noResources = (scope) =>
  empty(
    `There are no ${pluralName(scope.kind)}.`,
    offeredKinds(scope.kinds).includes(scope.kind)
      ? newButton(scope) && 'You can create one here.'
      : scope.kind.stock &&
          'This is one of HyperFleet’s stock kinds. ' +
            'Ask an administrator whether it is in use here.',
  );

/** @param {ResourceScope} scope */
function totals({ kind, tenant }) {
  const { total, pending, failed } = kind;
  return [
    may('read') ? 'Halo holds ' : 'You see ',
    count(total, nounOf(kind), pluralName(kind)),
    tenant && ` in ${tenant}`,
    (kind.adapters.length > 0 || pending > 0) &&
      total > 0 &&
      `: ${number(total - pending)} reconciled, ${number(pending - failed)} pending, ` +
        `${number(failed)} failed`,
    '.',
    !may('read') && note(`Your grants: ${state.me.grants.map(grantText).join('; ')}.`),
  ];
}

/** @param {string} [tenant] */
const closedTenant = (tenant) => [
  head('Resources'),
  empty(
    [h('bdi', tenant), ' is not one of your tenants.'],
    link(href('resources'), 'Show all your resources'),
  ),
];

/** @param {Omit<ResourceScope, 'kind'>} scope @param {string} [name] The kind in the address. */
const closedKind = ({ tenant, known }, name) => [
  head('Resources', null, tenantChoice(known, tenant), toKinds()),
  name
    ? empty(
        ['You may read no kind with the name ', h('bdi', name), '.'],
        link(href('resources', '', { tenant }), 'Show the other resources'),
      )
    : empty('The server has no kind that you may read.'),
];

/**
 * Returns the rows, and the kind with the counts of the search.
 * @param {ResourceScope} scope @param {Route['query']} query
 */
async function loadFound(scope, query) {
  const search = await searchOf(query);
  const { kinds } = search ? await get('kinds', { tenant: scope.tenant, search }) : scope;
  return { found: kindNamed(kinds, scope.kind.kind), list: await loadRows(scope, query, search) };
}

/** Makes a result of a failure with this status. @param {number} code */
const expected = (code) => (/** @type {Error} */ error) =>
  statusOf(error) === code ? error : Promise.reject(error);

/** @param {ResourceScope} scope @param {Route['query']} query @returns {Promise<View>} */
async function loadPresent(scope, query) {
  const { kind, tenant, known } = scope;
  const [result, detail] = await Promise.all([
    loadFound(scope, query).catch(expected(400)),
    query.show ? loadResource(query.show).catch(expected(404)) : undefined,
  ]);
  const { found = kind, list } = result instanceof Error ? { list: result } : result;
  const shown = detail instanceof Error ? [] : (detail?.resource ?? []);
  const owners = await loadOwners([shown].flat());
  const nothing = kind.total
    ? noMatch(nounOf(kind), { kind: kind.kind, tenant })
    : noResources(scope);
  return () => [
    head('Resources', totals(scope), tenantChoice(known, tenant), toKinds(), newButton(scope)),
    timePicker(undefined),
    kindTabs(scope),
    kind.total > 0 && search(stateChips(kind, found, query.wait)),
    list instanceof Error
      ? mistake(list.message)
      : columns(
          paged(list, list.rows.length ? matrix(list.rows, kind, query) : nothing),
          detail instanceof Error
            ? missingPreview(query.show ?? '')
            : detail && preview(detail, owners),
        ),
    note(
      link(
        href('resources', '', { kind: kind.kind, tenant, removed: 'true' }),
        `Removed ${pluralName(kind)}`,
      ),
    ),
    storedNote(known, tenant),
  ];
}

/** @param {Route} route @returns {Promise<View>} */
export async function load({ page, id, query }) {
  const { tenant } = query;
  if (!mayChoose(tenant)) return () => closedTenant(tenant);
  rememberTenant(tenant);
  if (query.as_of && !may('admin')) return pastNeedsAdmin;
  const [{ kinds }, known] = await Promise.all([get('kinds', { tenant }), loadTenants()]);
  const name = query.kind || (query.wait ? ALL_KINDS : openingKind(kinds)?.kind);
  const kind =
    name && kindNamed(kinds, needsAllKinds(kindNamed(kinds, name), query.q) ? ALL_KINDS : name);
  if (!kind) return () => closedKind({ kinds, tenant, known }, name);
  // With the kind in it, the address opens the same list for everybody, and after every change.
  if (!query.kind && here({}) === href(page, id, query)) {
    history.replaceState(history.state, '', here({ kind: name }));
  }
  const scope = { kind, kinds, tenant, known };
  if (query.as_of) return loadPast(scope, query, query.as_of);
  return query.removed ? loadRemoved(scope) : loadPresent(scope, query);
}
