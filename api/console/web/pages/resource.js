// One resource: its adapters, tree, conditions, spec and history, now or at an earlier point.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { fullName, lastLine } from '../lib/format.js';
import { may } from '../lib/state.js';
import { reportData } from '../shared/report_data.js';
import { createChildButton } from '../shared/resource_actions.js';
import { deleteButtons, deletionNotice, forceDeleteButton } from '../shared/resource_deletion.js';
import {
  loadResource,
  resourceFacts,
  resourceHistory,
  standing,
} from '../shared/resource_detail.js';
import { changedPaths, differences } from '../shared/resource_differences.js';
import { editButton } from '../shared/resource_edit.js';
import { pathOf } from '../shared/resource_owners.js';
import {
  pastNeedsAdmin,
  pastNotice,
  readPast,
  refusedPoint,
  timePicker,
  whyRefused,
} from '../shared/resource_past.js';
import { pauseButtons } from '../shared/resource_pause.js';
import { loadTree } from '../shared/resource_tree.js';
import { treePart } from '../shared/resource_tree_view.js';
import { cancelDeletionButton, restoreButton, revertButton } from '../shared/resource_undo.js';
import { isNotYet, progressOf, waitsInReports } from '../shared/resource_waits.js';
import { PROGRESS, RESOURCE, read } from '../shared/resources.js';
import { maskOf, maskedJson, messageNote } from '../shared/secrets.js';
import { tenantOfList } from '../shared/tenants.js';
import { columns, empty, head, note, part, soft, status, time, under } from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['resources', 'kinds'];

/**
 * @param {string[]} required
 * @param {AdapterReport[]} reports
 * @param {Api['AdapterWait'][]} waits
 */
function adapters(required, reports, waits) {
  const rows = [...new Set([...required, ...reports.map((one) => one.adapter)])].map((name) => ({
    name,
    report: reports.find((one) => one.adapter === name),
    wait: waits.find((one) => one.adapter === name),
  }));
  return table(
    rows,
    [
      { title: 'Adapter', cell: ({ name }) => name },
      {
        title: 'State',
        look: 'prose',
        cell: ({ name, wait }) =>
          required.includes(name)
            ? [status(...PROGRESS[progressOf(wait)]), wait && messageNote(wait)]
            : soft('not required'),
      },
      { title: 'Generation', look: 'num', cell: ({ report }) => report?.observed_generation },
      { title: 'Reported', look: 'num wide', cell: ({ report }) => time(report?.last_report_time) },
    ],
    { otherwise: empty('This kind needs no adapters.') },
  );
}

/**
 * A message of several lines is whole only where it first appears.
 * @param {Condition} condition @param {{message?: string}[]} all They are in the page's order.
 */
function conditionNote(condition, all) {
  const { message } = condition;
  if (!message?.includes('\n')) return messageNote(condition);
  // It ends with cut quotes of the adapters' messages, which have rows of their own.
  if (condition.type === 'Reconciled') return note(message.split('\n')[0], ' …');
  const first = all.find((one) => one.message === message);
  return first === condition ? messageNote(condition) : note(lastLine(message));
}

/** @param {Api['AdapterWait'][]} waits @param {Condition[]} all */
const conditions = (waits, all = []) =>
  table(
    all,
    [
      { title: 'Condition', cell: (row) => [row.type, conditionNote(row, [...waits, ...all])] },
      {
        title: 'Status',
        look: 'word',
        cell: (row) =>
          isNotYet(row)
            ? status('busy', 'False, waiting')
            : status(row.status === 'True' ? 'ok' : 'off', row.status),
      },
      { title: 'Reason', look: 'wide', cell: (row) => row.reason },
      { title: 'Since', look: 'num wide', cell: (row) => time(row.last_transition_time) },
    ],
    { otherwise: empty('It has no conditions.') },
  );

/**
 * @typedef {object} Version
 * @property {Resource} resource
 * @property {AdapterReport[]} reports
 * @property {ResourceDetail['waits']} waits
 * @property {import('../shared/resource_tree.js').Tree} tree
 */

/** @param {Api['KindSummary'][]} kinds @param {Resource} resource */
const requiredOf = (kinds, resource) =>
  kinds.find(({ kind }) => kind === resource.kind)?.adapters.map(({ name }) => name) ?? [];

/**
 * @param {Version} version @param {Api['KindSummary'][]} kinds @param {Child} history
 * @param {{point?: string, first?: Child}} past
 */
const body = ({ resource, reports, waits, tree }, kinds, history, { point, first } = {}) =>
  columns(
    [
      first,
      part('Adapters', null, adapters(requiredOf(kinds, resource), reports, waits)),
      treePart(tree, point),
      reports.map(reportData),
      part('Conditions', null, conditions(waits, resource.status?.conditions)),
      part('Spec', null, maskedJson(resource.spec, maskOf(resource, 'spec'))),
    ],
    [resourceFacts(resource, tree.owners, point), history],
  );

/** @param {ResourceDetail} detail @param {Resource} [shown] */
const historyPart = (detail, shown) => part('History', null, resourceHistory(detail, shown));

/** @param {string} name @param {Resource} [resource] @param {string} [point] */
function title(name, resource, point) {
  const list = { kind: resource?.kind, tenant: tenantOfList(resource), as_of: point };
  return under(href('resources', '', list).slice(2), 'Resources', name);
}

/** @param {Version['tree']} tree @param {string} [point] */
const titleWithOwners = ({ self, owners }, point) =>
  title(fullName({ ...self, name: pathOf(self, owners) }), self, point);

/** @param {Resource} earlier @param {Resource | undefined} current */
function changesSince(earlier, current) {
  if (!current) return h('p', 'It has been removed.');
  return h(
    'div.changes',
    current.deleted_time && !earlier.deleted_time && h('p', 'It is being deleted.'),
    current.delete_after && !earlier.delete_after && h('p', 'Its deletion has been scheduled.'),
    earlier.delete_after &&
      !current.delete_after &&
      !current.deleted_time &&
      h('p', 'Its deletion has been cancelled.'),
    changedPaths(earlier, current).length
      ? differences(earlier, current)
      : 'Its spec, labels and references are the same now.',
  );
}

/**
 * @param {ResourceDetail} detail @param {Api['KindSummary'][]} kinds @param {string} point
 * @returns {Promise<View>}
 */
async function loadPast(detail, kinds, point) {
  const { id, name, resource: current } = detail;
  /** @type {Resource | Error} */
  const resource = await readPast(RESOURCE, { id, as_of: point }).catch(refusedPoint);
  if (resource instanceof Error)
    return () => [
      head(title(name, detail.last, point)),
      pastNotice(point),
      timePicker(point),
      whyRefused(resource),
      historyPart(detail),
    ];
  /** @type {Items<AdapterReport>} */
  const { items: reports } = await readPast(`${RESOURCE}/statuses`, {
    id,
    size: 100,
    as_of: point,
  });
  const waits = waitsInReports(resource, requiredOf(kinds, resource), reports);
  const tree = await loadTree({ ...resource, waits }, kinds, point);
  return () => [
    head(titleWithOwners(tree, point), standing({ resource, waits }, true)),
    pastNotice(point),
    timePicker(
      point,
      current && !current.deleted_time ? revertButton(resource, 'go') : restoreButton(detail),
    ),
    body({ resource, reports, waits, tree }, kinds, historyPart(detail, resource), {
      point,
      first: part('Changes since then', null, changesSince(resource, current)),
    }),
  ];
}

/** @param {Route} route @returns {Promise<View>} */
export async function load({ id, query }) {
  if (query.as_of && !may('admin')) return pastNeedsAdmin;
  const [detail, { kinds }] = await Promise.all([loadResource(id), get('kinds')]);
  if (query.as_of) return loadPast(detail, kinds, query.as_of);
  const { resource, last, name, waits } = detail;
  if (!resource)
    return () => [
      head(title(name, last), standing(detail), restoreButton(detail)),
      timePicker(undefined),
      last && part('Last spec', null, maskedJson(last.spec, maskOf(last, 'spec'))),
      historyPart(detail),
    ];
  /** @type {[Items<AdapterReport>, Version['tree']]} */
  const [{ items: reports }, tree] = await Promise.all([
    read(`${RESOURCE}/statuses`, { id, size: 100 }),
    loadTree({ ...resource, waits }, kinds),
  ]);
  const children = kinds.filter(({ parent }) => parent === resource.kind);
  const hasAdapters = requiredOf(kinds, resource).length > 0 || reports.length > 0;
  return () => [
    head(
      titleWithOwners(tree),
      standing(detail),
      resource.deleted_time
        ? [restoreButton(detail), forceDeleteButton(resource, detail)]
        : [
            resource.delete_after && cancelDeletionButton(detail),
            editButton(resource),
            ...pauseButtons(resource, detail.etag, hasAdapters),
            ...children.map((kind) => createChildButton(kind, kinds, resource)),
            ...deleteButtons(resource, detail),
          ],
    ),
    deletionNotice(resource),
    timePicker(undefined),
    body({ resource, reports, waits, tree }, kinds, historyPart(detail)),
  ];
}
