// Overview: what needs a person, then figures, then lists.

import { href } from '../lib/address.js';
import { fromPolicy, get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capital, count, number, share, some, sum } from '../lib/format.js';
import { may } from '../lib/state.js';
import { experimentTable, withRollout } from '../shared/experiments.js';
import { byCount, convergence, releaseState } from '../shared/releases.js';
import { pluralName, resourceOf } from '../shared/resources.js';
import { rolloutPart } from '../shared/rollouts.js';
import { bar, spark } from '../ui/charts.js';
import {
  columns,
  digest,
  empty,
  facts,
  head,
  icon,
  link,
  named,
  note,
  part,
  quote,
  rows,
  soft,
  status,
  time,
} from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = [
  'fleet',
  'devices',
  'releases',
  'killswitch',
  'requests',
  'resources',
  'audit',
  'experiments',
  'rollouts',
];

async function read() {
  const [summary, fleet, { kinds }, failed, kills, releases, experiments, rollouts, audit] =
    await Promise.all([
      get('summary'),
      get('fleet', { limit: 0 }),
      get('kinds'),
      get('pending-resources', { failed: true, limit: 3 }),
      get('killswitch'),
      fromPolicy('releases'),
      fromPolicy('experiments'),
      fromPolicy('rollouts'),
      may('audit') ? get('audit', { limit: 1 }).catch(() => undefined) : undefined,
    ]);
  return { summary, fleet, kinds, failed, kills, releases, experiments, rollouts, audit };
}

/** @typedef {Awaited<ReturnType<typeof read>>} Data */

/** @param {State} state @param {Child} words @param {Child} next @param {string} [at] */
const task = (state, words, next, at) =>
  h('li', icon(state), h('p', words), h('span.soft.num.wide', at && time(at)), h('span.num', next));

/** @param {Rollout[]} rollouts */
const stoppedRollouts = (rollouts) =>
  rollouts
    .filter(({ state, stateError }) => state?.halted || stateError)
    .slice(0, 3)
    .map(({ rollout: { name }, state, stateError }) =>
      task(
        'bad',
        [`The rollout ${name} has stopped. `, quote(stateError ?? state?.haltReason)],
        named('rollouts', name, 'Open rollout'),
        state?.lastAt,
      ),
    );

/** @param {Data} data */
function tasks({ summary: { hosts, requests }, failed, releases, rollouts = [], audit }) {
  return rows(
    '12px 1fr auto 112px',
    [
      audit?.verified === false &&
        task('bad', 'The audit chain is broken.', link('#/audit', 'Open the log')),
      ...stoppedRollouts(rollouts),
      ...failed.items.map((item) => {
        const { id, name } = resourceOf(item);
        const wait = item.waitsFor.find(({ state }) => state === 'failed');
        return task(
          'bad',
          [`${name} failed in ${wait?.adapter}. `, quote(wait?.message)],
          named('resources', id, 'Open resource'),
          item.since,
        );
      }),
      failed.next &&
        task(
          'bad',
          `${count(failed.matched - 3, 'more resource')} failed.`,
          link('#/resources?wait=:failed', 'Show them'),
        ),
      ...(releases?.registry ? releases.rings : []).map((release) => {
        const [state, , problem] = releaseState(release);
        return (
          problem &&
          task(
            state,
            `The release of ring ${release.ring} ${problem}`,
            link('#/releases', 'Open releases'),
            release.expiresAt,
          )
        );
      }),
      hosts.drift > 0 &&
        task(
          'warn',
          `${count(hosts.drift, 'device')} reported drift.`,
          link('#/fleet?drift=true', 'Show devices'),
        ),
      hosts.silent > 0 &&
        task(
          'none',
          `${count(hosts.silent, 'device')} sent no report for a day.`,
          link('#/fleet?silent=true', 'Show devices'),
        ),
      requests &&
        requests.pending > 0 &&
        task(
          'busy',
          [
            count(requests.pending, 'access request waits', 'access requests wait'),
            ' for a decision.',
          ],
          link('#/approvals', 'Review'),
          requests.oldestAt,
        ),
    ],
    empty(
      'Nothing needs you now.',
      'Failed resources, expiring releases, drift and requests appear here.',
    ),
  );
}

/** @param {Data} data */
function controlPlane({ summary: { commits, replicas, lostHistory }, audit }) {
  const p99 = commits.hour.p99Ms === undefined ? 'no commits' : `${number(commits.hour.p99Ms)} ms`;
  return h(
    'div.stack',
    h(
      'div',
      h('p.ends', soft('Commit, p99, last hour'), p99),
      spark(
        `Commit time of each minute. The hour’s 99th percentile: ${p99}`,
        commits.minutes.map((minute) => minute.p99Ms),
      ),
    ),
    facts({
      Commits: `${number(commits.hour.count)} on this replica`,
      Replicas: status('ok', `${number(replicas)} live`),
      'Audit chain':
        audit &&
        link(
          '#/audit',
          count(audit.total, 'entry', 'entries'),
          audit.verified ? ', intact' : ', broken',
          lostHistory && ', but some were lost',
        ),
    }),
  );
}

/** @param {string} page @param {number} value @param {Child} what @param {Child[]} remark */
const figure = (page, value, what, ...remark) =>
  h('li', link(`#/${page}`, h('b.big', number(value)), ' ', what, ' ', note(remark)));

/** @param {Data} data */
function figures({ summary, releases, experiments, kinds }) {
  const { hosts, devices, requests, kills, runningExperiments: running } = summary;
  const published = releases?.rings.filter((ring) => ring.published) ?? [];
  return h(
    'ul.figures',
    figure(
      'fleet',
      hosts.total,
      hosts.total === 1 ? 'device' : 'devices',
      published.length
        ? `${number(sum(published.map((ring) => ring.convergence.onDigest)))} on their release`
        : `${number(devices.active)} enrolled`,
    ),
    figure(
      'fleet?drift=true',
      hosts.drift,
      hosts.drift ? status('warn', 'with drift') : 'with drift',
      `${number(hosts.silent)} silent`,
    ),
    experiments
      ? [
          figure(
            'releases',
            published.length,
            published.length === 1 ? 'release' : 'releases',
            `for ${count(releases?.rings.length ?? 0, 'ring')}`,
          ),
          figure(
            'experiments',
            running,
            running === 1 ? 'experiment runs' : 'experiments run',
            `${number(experiments.length)} in the policy`,
          ),
          requests &&
            figure(
              'approvals',
              requests.pending,
              requests.pending === 1 ? 'request waits' : 'requests wait',
              requests.oldestAt && ['oldest: ', time(requests.oldestAt)],
            ),
        ]
      : figure('resources', sum(kinds.map((kind) => kind.total)), 'resources'),
    figure(
      'kills',
      kills.total,
      kills.total ? status('kill', 'killed') : 'killed',
      kills.lastAt && ['latest: ', time(kills.lastAt)],
    ),
  );
}

/** @param {Api['RingRelease'][]} rings @param {Api['Fleet']} fleet */
function ringTable(rings, fleet) {
  /** @param {Api['RingRelease']} row */
  const mostRun = (row) =>
    some(
      Object.entries(fleet.rings.find(({ ring }) => ring === row.ring)?.versions ?? {}).map(
        ([tool, versions]) => `${tool} ${byCount(versions)[0]?.[0] ?? ''}`,
      ),
      2,
    );
  return table(
    rings,
    [
      { title: 'Ring', cell: ({ ring }) => link(href('fleet', '', { ring }), ring) },
      { title: 'Devices', look: 'num', cell: (row) => number(row.convergence.total) },
      {
        title: 'Of all',
        look: 'num wide',
        cell: (row) => share(row.convergence.total, fleet.total),
      },
      {
        title: 'Release',
        look: 'wide word',
        cell: (row) => [digest(row.digest), ' ', soft(row.published ? time(row.issuedAt) : 'none')],
      },
      { title: 'On it', look: 'chart', cell: convergence },
      {
        title: 'Share',
        look: 'num',
        cell: (row) => row.published && share(row.convergence.onDigest, row.convergence.total),
      },
      { title: 'Drift', look: 'num', cell: (row) => number(row.driftHosts) },
      { title: 'Most run', look: 'wide', cell: mostRun },
    ],
    { otherwise: empty('The policy has no rings.') },
  );
}

/** @param {Api['KindSummary'][]} kinds */
const kindTable = (kinds) =>
  table(kinds, [
    {
      title: 'Kind',
      cell: (row) => link(href('resources', '', { kind: row.kind }), capital(pluralName(row))),
    },
    { title: 'All', look: 'num', cell: (row) => number(row.total) },
    {
      title: 'As wanted',
      look: 'chart',
      cell: ({ total, pending, failed }) =>
        bar(`${total - pending} of ${total} as wanted`, total, {
          done: total - pending,
          busy: pending - failed,
          bad: failed,
        }),
    },
    { title: 'Wait', look: 'num', cell: (row) => number(row.pending - row.failed) },
    { title: 'Failed', look: 'num', cell: (row) => number(row.failed) },
  ]);

export async function load() {
  const data = await read();
  const running = (data.experiments ?? [])
    .filter((one) => one.status === 'running')
    .slice(0, 10)
    .map((one) => withRollout(one, data.rollouts ?? []));
  const kinds = data.kinds.filter((kind) => kind.total);
  return () => [
    head('Overview'),
    columns(
      part('Needs a person', null, tasks(data)),
      part('Control plane', null, controlPlane(data)),
    ),
    figures(data),
    data.releases && part('Rings', null, ringTable(data.releases.rings, data.fleet)),
    running.length > 0 && part('Experiments', null, experimentTable(running, data.kills)),
    data.rollouts
      ?.filter((one) => one.timeline.status === 'active')
      .slice(0, 5)
      .map(rolloutPart),
    kinds.length > 0 && part('Resources', null, kindTable(kinds)),
    !data.releases &&
      part(
        'Policy',
        null,
        empty(
          'This server has no policy.',
          'Start it with ',
          h('code', '--policy-dir'),
          ' to get rings, experiments, toggles and access requests.',
        ),
      ),
  ];
}
