// One resource: its adapters, conditions, spec and history, now or at an earlier point.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capital } from '../lib/format.js';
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
import {
  pastNeedsAdmin,
  pastNotice,
  readPast,
  refusedPoint,
  timePicker,
  whyRefused,
} from '../shared/resource_past.js';
import { cancelDeletionButton, restoreButton, revertButton } from '../shared/resource_undo.js';
import { PROGRESS, RESOURCE, pluralName, read } from '../shared/resources.js';
import { mayRead } from '../shared/tenants.js';
import { copyable } from '../ui/buttons.js';
import { columns, empty, head, link, note, part, soft, status, time, under } from '../ui/parts.js';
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
        cell: ({ name, wait }) =>
          required.includes(name)
            ? [status(...PROGRESS[wait?.state ?? 'done']), wait?.message && note(wait.message)]
            : soft('not required'),
      },
      { title: 'Generation', look: 'num', cell: ({ report }) => report?.observed_generation },
      { title: 'Reported', look: 'num wide', cell: ({ report }) => time(report?.last_report_time) },
    ],
    { otherwise: empty('This kind needs no adapters.') },
  );
}

/** @param {Condition[]} all */
const conditions = (all = []) =>
  table(
    all,
    [
      { title: 'Condition', cell: (row) => [row.type, note(row.message)] },
      {
        title: 'Status',
        look: 'word',
        cell: (row) => status(row.status === 'True' ? 'ok' : 'off', row.status),
      },
      { title: 'Reason', look: 'wide', cell: (row) => row.reason },
      { title: 'Since', look: 'num wide', cell: (row) => time(row.last_transition_time) },
    ],
    { otherwise: empty('It has no conditions.') },
  );

/** @typedef {import('../shared/resource_detail.js').Detail} Detail */
/** @typedef {{resource: Resource, reports: AdapterReport[], waits: Detail['waits']}} Version */

/** @param {Api['KindSummary'][]} kinds @param {Resource} resource */
const requiredOf = (kinds, resource) =>
  kinds.find(({ kind }) => kind === resource.kind)?.adapters.map(({ name }) => name) ?? [];

/**
 * `pending-resources` knows only the present, so this applies its rules to earlier reports.
 * @param {Resource} resource @param {string[]} required @param {AdapterReport[]} reports
 */
const waitsIn = (resource, required, reports) =>
  required.flatMap((adapter) => {
    /** @type {(state: Api['AdapterWait']['state'], message?: string) => Api['AdapterWait'][]} */
    const wait = (state, message) => [{ adapter, state, message }];
    const report = reports.find((one) => one.adapter === adapter);
    if (!report) return wait('missing');
    if (report.observed_generation !== resource.generation) return wait('behind');
    const [goal, health] = [resource.deleted_time ? 'Finalized' : 'Available', 'Health'].map(
      (type) => report.conditions.find((one) => one.type === type),
    );
    if (goal?.status === 'True') return [];
    return health?.status === 'False'
      ? wait('failed', health.message)
      : wait('working', goal?.message);
  });

/**
 * @param {Version} version @param {Api['KindSummary'][]} kinds @param {Child} history
 * @param {{point?: string, first?: Child}} past
 */
function body({ resource, reports, waits }, kinds, history, { point, first } = {}) {
  /** @param {Api['KindSummary']} kind */
  const children = (kind) =>
    link(
      href('resources', '', { kind: kind.kind, q: `owner_id = '${resource.id}'`, as_of: point }),
      `${capital(pluralName(kind))} of ${resource.name}`,
    );
  return columns(
    [
      first,
      part('Adapters', null, adapters(requiredOf(kinds, resource), reports, waits)),
      reports.map(reportData),
      part('Conditions', null, conditions(resource.status?.conditions)),
      part('Spec', null, copyable(JSON.stringify(resource.spec, null, 2))),
    ],
    [
      h(
        'div.stack',
        resourceFacts(resource, point),
        kinds.map(
          (kind) =>
            kind.parent === resource.kind &&
            mayRead({ ...resource, kind: kind.kind }) &&
            h('div', children(kind)),
        ),
      ),
      history,
    ],
  );
}

/** @param {Detail} detail @param {Resource} [shown] */
const historyPart = (detail, shown) => part('History', null, resourceHistory(detail, shown));

/** @param {string} name @param {string} [kind] @param {string} [point] */
const title = (name, kind, point) =>
  under(href('resources', '', { kind, as_of: point }).slice(2), 'Resources', name);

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
 * @param {Detail} detail @param {Api['KindSummary'][]} kinds @param {string} point
 * @returns {Promise<View>}
 */
async function loadPast(detail, kinds, point) {
  const { id, name, resource: current } = detail;
  /** @type {Resource | Error} */
  const resource = await readPast(RESOURCE, { id, as_of: point }).catch(refusedPoint);
  if (resource instanceof Error)
    return () => [
      head(title(name, current?.kind, point)),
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
  const waits = waitsIn(resource, requiredOf(kinds, resource), reports);
  return () => [
    head(title(name, resource.kind, point), standing({ resource, waits }, true)),
    pastNotice(point),
    timePicker(
      point,
      current && !current.deleted_time ? revertButton(resource, 'go') : restoreButton(detail),
    ),
    body({ resource, reports, waits }, kinds, historyPart(detail, resource), {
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
  const { resource, name, waits } = detail;
  if (!resource)
    return () => [
      head(title(name), standing(detail), restoreButton(detail)),
      timePicker(undefined),
      historyPart(detail),
    ];
  /** @type {Items<AdapterReport>} */
  const { items: reports } = await read(`${RESOURCE}/statuses`, { id, size: 100 });
  const children = kinds.filter(({ parent }) => parent === resource.kind);
  return () => [
    head(
      title(name, resource.kind),
      standing(detail),
      resource.deleted_time
        ? [restoreButton(detail), forceDeleteButton(resource, detail)]
        : [
            resource.delete_after && cancelDeletionButton(detail),
            editButton(resource),
            ...children.map((kind) => createChildButton(kind, resource)),
            ...deleteButtons(resource, detail),
          ],
    ),
    deletionNotice(resource),
    timePicker(undefined),
    body({ resource, reports, waits }, kinds, historyPart(detail)),
  ];
}
