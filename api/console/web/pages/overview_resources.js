// What the overview says about resources. Each count links to the list that it counts, and the
// server limits both to the resources that the user may read.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capital, count, fullName, grantText, lastLine, number, share } from '../lib/format.js';
import { state } from '../lib/state.js';
import { loadOwners, pathOf } from '../shared/resource_owners.js';
import {
  FAILED,
  PENDING,
  RECONCILED,
  allKinds,
  countOf,
  listOf,
} from '../shared/resource_scope.js';
import { pluralName, resourceOf } from '../shared/resources.js';
import { bar } from '../ui/charts.js';
import { empty, head, link, part, quote, status } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { figure, task, taskList } from './overview_parts.js';

export async function readResources() {
  const [{ kinds }, failed] = await Promise.all([
    get('kinds'),
    get('pending-resources', { failed: true, limit: 3 }),
  ]);
  const owners = await loadOwners(failed.items.map(resourceOf));
  return { kinds, all: allKinds(kinds), failed, owners };
}

/** @typedef {Awaited<ReturnType<typeof readResources>>} Resources */

/** @param {Resources} resources */
export const failedResources = ({ all, failed: { items, matched }, owners }) => [
  ...items.map((item) => {
    const resource = resourceOf(item);
    const name = fullName({ ...resource, name: pathOf(resource, owners) });
    const wait = item.waitsFor.find((one) => one.state === 'failed');
    const what = resource.deleted_time ? `The deletion of ${name}` : name;
    return task(
      'bad',
      [`${what} failed in ${wait?.adapter}. `, quote(lastLine(wait?.message))],
      link(href('resources', resource.id), 'Open resource'),
      wait?.failedAt,
    );
  }),
  matched > items.length &&
    task(
      'bad',
      `In all, ${count(matched, 'resource')} have failed.`,
      link(listOf(all, FAILED), 'Show them'),
    ),
];

/** @param {Resources} resources @param {boolean} isBrief Other figures need the room. */
export function resourceFigures({ all }, isBrief) {
  const noun = all.total === 1 ? 'resource' : 'resources';
  const [pending, failed] = [countOf(all, PENDING), countOf(all, FAILED)];
  if (isBrief) {
    const remark = `${number(pending)} pending, ${number(failed)} failed`;
    return figure(listOf(all), all.total, noun, remark);
  }
  return [
    figure(listOf(all), all.total, noun),
    figure(listOf(all, RECONCILED), all.reconciled, status('ok', 'reconciled')),
    figure(listOf(all, PENDING), pending, status(pending ? 'busy' : 'off', 'pending')),
    figure(listOf(all, FAILED), failed, status(failed ? 'bad' : 'off', 'failed')),
  ];
}

/** @param {Api['KindSummary']} kind @param {string} wait */
function countLink(kind, wait) {
  const total = countOf(kind, wait);
  return total ? link(listOf(kind, wait), number(total)) : '0';
}

/** @type {Column<Api['KindSummary']>[]} */
const KIND_COLUMNS = [
  { title: 'Kind', cell: (row) => link(listOf(row), capital(pluralName(row))) },
  { title: 'Total', look: 'num', cell: (row) => number(row.total) },
  {
    title: 'Reconciled',
    look: 'chart',
    cell: ({ total, reconciled, failed }) =>
      bar(`${reconciled} of ${total} reconciled`, total, { done: reconciled, bad: failed }),
  },
  { title: 'Percent', look: 'num wide', cell: (row) => share(row.reconciled, row.total) },
  { title: 'Pending', look: 'num', cell: (row) => countLink(row, PENDING) },
  { title: 'Failed', look: 'num', cell: (row) => countLink(row, FAILED) },
];

/** @param {Resources} resources */
export const kindsPart = ({ kinds }) =>
  part(
    'Resources',
    null,
    table(
      kinds.filter(({ total }) => total),
      KIND_COLUMNS,
      {
        keyOf: ({ kind }) => kind,
        otherwise: empty(
          'There are no resources yet.',
          state.me.grants.some(({ role }) => role === 'editor' || role === 'admin') &&
            link('#/resources', 'Create the first one'),
        ),
      },
    ),
  );

/** A team's member may read nothing but resources. @returns {Promise<View>} */
export async function loadTeamOverview() {
  const resources = await readResources();
  return () => [
    head('Overview', `Your grants: ${state.me.grants.map(grantText).join('; ')}.`),
    part('Needs attention', null, taskList(failedResources(resources))),
    h('ul.figures', resourceFigures(resources, false)),
    kindsPart(resources),
  ];
}
