// One resource: its adapters, conditions, spec and history.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capital } from '../lib/format.js';
import { createButton, deleteButton } from '../shared/resource_actions.js';
import {
  loadResource,
  resourceFacts,
  resourceHistory,
  standing,
} from '../shared/resource_detail.js';
import { restoreButton } from '../shared/resource_undo.js';
import { PROGRESS, RESOURCE, pluralName, read } from '../shared/resources.js';
import { copyable } from '../ui/buttons.js';
import { columns, empty, head, link, note, part, soft, status, time, under } from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['resources'];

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

/** @param {Route} route @returns {Promise<View>} */
export async function load({ id }) {
  const [detail, { kinds }] = await Promise.all([loadResource(id), get('kinds')]);
  const { resource, name, waits } = detail;
  const history = () => part('History', null, resourceHistory(detail));
  if (!resource)
    return () => [
      head(under('resources', 'Resources', name), standing(detail), restoreButton(detail)),
      history(),
    ];
  /** @type {Items<AdapterReport>} */
  const reports = await read(`${RESOURCE}/statuses`, { id, size: 100 });
  const required = kinds.find(({ kind }) => kind === resource.kind)?.adapters ?? [];
  const children = kinds.filter(({ parent }) => parent === resource.kind);
  return () => [
    head(
      under(`resources?kind=${encodeURIComponent(resource.kind)}`, 'Resources', name),
      standing(detail),
      resource.deleted_time
        ? restoreButton(detail)
        : [...children.map((kind) => createButton(kind, resource)), deleteButton(resource)],
    ),
    columns(
      [
        part(
          'Adapters',
          null,
          adapters(
            required.map((one) => one.name),
            reports.items,
            waits,
          ),
        ),
        part('Conditions', null, conditions(resource.status?.conditions)),
        part('Spec', null, copyable(JSON.stringify(resource.spec, null, 2))),
      ],
      [
        h(
          'div.stack',
          resourceFacts(resource),
          children.map((kind) =>
            h(
              'div',
              link(
                href('resources', '', { kind: kind.kind, q: `owner_id = '${resource.id}'` }),
                `${capital(pluralName(kind))} of ${name}`,
              ),
            ),
          ),
        ),
        history(),
      ],
    ),
  ];
}
