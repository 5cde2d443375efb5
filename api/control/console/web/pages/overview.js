// Overview: what needs attention, then figures, then lists. It has only what the server uses.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capital, count, fullName, number, share, some, sum } from '../lib/format.js';
import { mayOpen } from '../lib/routes.js';
import { may, state } from '../lib/state.js';
import { experimentTable, withRollout } from '../shared/experiments.js';
import { byCount, convergence, releaseState } from '../shared/releases.js';
import { UNREADY_ADVICE, notServed, shortName } from '../shared/replicas.js';
import { loadOwners, pathOf } from '../shared/resource_owners.js';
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
import { fullCounters } from './overview_budgets.js';

export const lists = [
  'kinds',
  'fleet',
  'devices',
  'releases',
  'killswitch',
  'requests',
  'resources',
  'audit',
  'audit/sinks',
  'experiments',
  'rollouts',
  'service-tokens',
];
/** Heartbeats are not in the journal, so no change announces a replica that is not ready. */
export const pollMs = 30_000;

async function readFailed() {
  const page = await get('pending-resources', { failed: true, limit: 3 });
  return { ...page, owners: await loadOwners(page.items.map(resourceOf)) };
}

async function read() {
  const { features } = state.me;
  const [summary, fleet, kinds, failed, kills, releases, experiments, rollouts, audit, sinks] =
    await Promise.all([
      get('summary'),
      features.policy ? get('fleet', { limit: 0 }) : undefined,
      features.resources ? get('kinds').then((answer) => answer.kinds) : [],
      features.resources ? readFailed() : undefined,
      features.policy ? get('killswitch') : undefined,
      features.policy ? get('releases') : undefined,
      features.experiments ? get('experiments') : [],
      features.rollouts ? get('rollouts') : [],
      may('audit') ? get('audit', { limit: 1 }).catch(() => undefined) : undefined,
      may('audit') && features.auditExport ? get('audit/sinks').catch(() => undefined) : undefined,
    ]);
  return { summary, fleet, kinds, failed, kills, releases, experiments, rollouts, audit, sinks };
}

/** @typedef {Awaited<ReturnType<typeof read>>} Data */

/** @param {State} tone @param {Child} words @param {Child} next @param {string} [at] */
const task = (tone, words, next, at) =>
  h('li', icon(tone), h('p', words), h('span.soft.num.wide', at && time(at)), h('span.num', next));

/** @param {Rollout[]} rollouts */
const stoppedRollouts = (rollouts) =>
  rollouts
    .filter((one) => one.state?.halted || one.stateError)
    .slice(0, 3)
    .map(({ rollout: { name }, state: last, stateError }) =>
      task(
        'bad',
        [`The rollout ${name} has stopped. `, quote(stateError ?? last?.haltReason)],
        named('rollouts', name, 'Open rollout'),
        last?.lastAt,
      ),
    );

/** @param {NonNullable<Data['failed']>} failed */
const failedResources = ({ items, matched, owners }) => [
  items.map((item) => {
    const resource = resourceOf(item);
    const name = fullName({ ...resource, name: pathOf(resource, owners) });
    const wait = item.waitsFor.find((one) => one.state === 'failed');
    return task(
      'bad',
      [`${name} failed in ${wait?.adapter}. `, quote(wait?.message)],
      named('resources', resource.id, 'Open resource'),
      item.since,
    );
  }),
  matched > items.length &&
    task(
      'bad',
      `${count(matched - items.length, 'more resource')} failed.`,
      link('#/resources?wait=:failed', 'Show them'),
    ),
];

function exhaustedBudgets() {
  const answer = fullCounters();
  const all = link('#/budgets', 'Open budgets');
  if (!answer) return [task('busy', 'Checking the budgets…', all)];
  if (answer === 'failed') return [task('none', 'The budgets could not be read.', all)];
  const more = (answer.matched ?? 0) - answer.budgets.length;
  return [
    answer.budgets.map(({ budget, scope, key, action }) => {
      const name = key.slice(scope.length + 1);
      return task(
        action === 'enforce' ? 'bad' : 'warn',
        [
          scope === 'user'
            ? named('users', name)
            : ['The ', name ? `${scope} ${name}` : 'organisation'],
          ` has used up the budget ${budget}.`,
          action === 'enforce' && ' Calls are refused.',
        ],
        named('budgets', budget, 'Open budget'),
      );
    }),
    more > 0 &&
      task(
        'warn',
        `${count(more, 'more budget limit is', 'more budget limits are')} reached.`,
        all,
      ),
  ];
}

/** @param {Api['RingRelease']} release */
function releaseTask(release) {
  const [tone, , problem] = releaseState(release);
  const words = `The release of ring ${release.ring} ${problem}`;
  return problem && task(tone, words, link('#/releases', 'Open releases'), release.expiresAt);
}

/** @param {State} tone @param {number} total @param {string} what @param {string} filter */
const deviceTask = (tone, total, what, filter) =>
  total > 0 &&
  task(tone, `${count(total, 'device')} ${what}.`, link(`#/fleet?${filter}=true`, 'Show devices'));

/** @param {Api['Summary']} summary */
const expiringTokens = ({ expiringTokens: tokens = [] }) =>
  tokens.length > 0 &&
  task(
    'warn',
    `${count(tokens.length, 'service token expires', 'service tokens expire')} within two weeks: ` +
      `${some(
        tokens.map(({ name }) => name),
        3,
      )}.`,
    link('#/tokens?state=active&sort=expiresAt', 'Open tokens'),
    tokens[0].expiresAt,
  );

/** @param {Api['Summary']} summary */
const unreadyReplicas = ({ unreadyReplicas: replicas = [] }) =>
  replicas.map((one) =>
    task(
      'bad',
      ['The replica ', shortName(one), ` is not ready. ${notServed(one)} ${UNREADY_ADVICE}`],
      mayOpen('replicas') && link('#/replicas', 'Open replicas'),
    ),
  );

/** @param {Data} data */
function tasks({ summary, failed, releases, rollouts, audit, sinks }) {
  const { hosts, requests } = summary;
  const failing = sinks?.sinks.filter((sink) => sink.lastError).length ?? 0;
  const all = [
    unreadyReplicas(summary),
    audit?.verified === false &&
      task('bad', 'The audit chain is broken.', link('#/audit', 'Open the log')),
    failing > 0 &&
      task(
        'bad',
        `${count(failing, 'audit sink is', 'audit sinks are')} failing.`,
        link('#/sinks', 'Open export'),
      ),
    stoppedRollouts(rollouts),
    failed && failedResources(failed),
    releases?.registry && releases.rings.map(releaseTask),
    state.me.features.budgets && exhaustedBudgets(),
    deviceTask('bad', hosts.errors, 'reported an error', 'error'),
    deviceTask('warn', hosts.drift, 'reported drift from the managed settings', 'drift'),
    deviceTask('warn', hosts.silent, 'sent no report for a day', 'silent'),
    requests &&
      requests.pending > 0 &&
      task(
        'busy',
        `${count(requests.pending, 'access request is', 'access requests are')} pending.`,
        link('#/approvals', 'Review'),
        requests.oldestAt,
      ),
    expiringTokens(summary),
  ];
  return rows('12px 1fr auto 112px', all.flat(2), empty(status('ok', 'Nothing needs attention.')));
}

/** @param {Data} data */
function controlPlane({ summary, audit }) {
  const { commits, replicas, lostHistory } = summary;
  const unready = summary.unreadyReplicas?.length;
  const tone = unready ? 'bad' : 'ok';
  const p99 = commits.hour.p99Ms === undefined ? 'no commits' : `${number(commits.hour.p99Ms)} ms`;
  const live = `${number(replicas)} running${unready ? `, ${number(unready)} not ready` : ''}`;
  return h(
    'div.stack',
    h(
      'div',
      h('p.ends', soft('Commit latency (p99), last hour'), p99),
      spark(
        `Commit time of each minute. The hour’s 99th percentile: ${p99}`,
        commits.minutes.map((minute) => minute.p99Ms),
      ),
    ),
    facts({
      Commits: `${number(commits.hour.count)} on this replica`,
      Replicas: status(tone, mayOpen('replicas') ? link('#/replicas', live) : live),
      'Audit chain':
        audit &&
        link(
          '#/audit',
          count(audit.total, 'entry', 'entries'),
          audit.verified ? ', intact' : ', broken',
        ),
      'Last loss': lostHistory && [
        time(lostHistory.at),
        note('The chain lacks the entries of the lost writes. An audit sink may have them.'),
      ],
    }),
  );
}

/** @param {string} page @param {number} value @param {Child} what @param {Child[]} remark */
const figure = (page, value, what, ...remark) =>
  h('li', link(`#/${page}`, h('b.big', number(value)), ' ', what, ' ', note(remark)));

/** @param {Api['KindSummary'][]} kinds */
function resourceFigures(kinds) {
  const [total, pending, failed] = /** @type {const} */ (['total', 'pending', 'failed']).map(
    (member) => sum(kinds.map((kind) => kind[member])),
  );
  const all = total === 1 ? 'resource' : 'resources';
  if (state.me.features.devices) {
    return figure(
      'resources',
      total,
      all,
      `${number(pending - failed)} pending, ${number(failed)} failed`,
    );
  }
  return [
    figure('resources', total, all),
    figure('resources', total - pending, status('ok', 'reconciled')),
    figure('resources', pending - failed, status(pending > failed ? 'busy' : 'off', 'pending')),
    figure('resources?wait=:failed', failed, status(failed ? 'bad' : 'off', 'failed')),
  ];
}

/** @param {Data} data */
function figures({ summary, releases, experiments, kinds }) {
  const { hosts, devices, requests, kills, runningExperiments: running } = summary;
  const { features } = state.me;
  const published = releases?.rings.filter((ring) => ring.published) ?? [];
  const machines = hosts.total + devices.unreported;
  return h(
    'ul.figures',
    features.resources && resourceFigures(kinds),
    features.devices &&
      figure(
        'fleet',
        machines,
        machines === 1 ? 'device' : 'devices',
        `${number(devices.active + devices.unreported)} enrolled`,
        devices.unreported > 0 && `, ${number(devices.unreported)} not reported yet`,
      ),
    features.releases &&
      figure(
        'releases',
        published.length,
        published.length === 1 ? 'release' : 'releases',
        `for ${count(releases?.rings.length ?? 0, 'ring')}`,
      ),
    features.experiments &&
      figure(
        'experiments',
        running,
        running === 1 ? 'experiment running' : 'experiments running',
        `${number(experiments.length)} in the policy`,
      ),
    features.requests &&
      requests &&
      figure(
        'approvals',
        requests.pending,
        requests.pending === 1 ? 'pending request' : 'pending requests',
        requests.oldestAt && ['oldest: ', time(requests.oldestAt)],
      ),
    features.kills &&
      figure(
        'kills',
        kills.total,
        status(kills.total ? 'kill' : 'off', kills.total === 1 ? 'active kill' : 'active kills'),
        kills.lastAt && ['latest: ', time(kills.lastAt)],
      ),
  );
}

/** @param {Api['RingRelease'][]} rings @param {Api['Fleet']} fleet */
function ringTable(rings, fleet) {
  const isPublished = rings.some((ring) => ring.published);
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
        title: 'Share of fleet',
        look: 'num wide',
        cell: (row) => share(row.convergence.total, fleet.total),
      },
      isPublished && {
        title: 'Release',
        look: 'wide word',
        cell: (row) => [digest(row.digest), ' ', soft(row.published ? time(row.issuedAt) : 'none')],
      },
      isPublished && { title: 'Devices up to date', look: 'chart', cell: convergence },
      isPublished && {
        title: 'Percent',
        look: 'num',
        cell: (row) => row.published && share(row.convergence.onDigest, row.convergence.total),
      },
      { title: 'Drift', look: 'num', cell: (row) => number(row.driftHosts) },
      { title: 'Most common versions', look: 'wide', cell: mostRun },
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
    { title: 'Total', look: 'num', cell: (row) => number(row.total) },
    {
      title: 'Reconciled',
      look: 'chart',
      cell: ({ total, pending, failed }) =>
        bar(`${total - pending} of ${total} reconciled`, total, {
          done: total - pending,
          bad: failed,
        }),
    },
    { title: 'Percent', look: 'num wide', cell: (row) => share(row.reconciled, row.total) },
    { title: 'Pending', look: 'num', cell: (row) => number(row.pending - row.failed) },
    { title: 'Failed', look: 'num', cell: (row) => number(row.failed) },
  ]);

export async function load() {
  const data = await read();
  const { releases, fleet, kills, rollouts } = data;
  const running = data.experiments
    .filter((one) => one.status === 'running')
    .slice(0, 10)
    .map((one) => withRollout(one, rollouts));
  const kinds = data.kinds.filter((kind) => kind.total);
  return () => [
    head('Overview'),
    columns(part('Needs attention', null, tasks(data)), part('Server', null, controlPlane(data))),
    figures(data),
    state.me.features.resources &&
      part(
        'Resources',
        null,
        kindTable(kinds) ??
          empty('There are no resources yet.', link('#/resources', 'Create the first one')),
      ),
    releases &&
      fleet &&
      part(
        'Rings',
        'the groups that get a release one after another',
        ringTable(releases.rings, fleet),
      ),
    kills && running.length > 0 && part('Experiments', null, experimentTable(running, kills)),
    kills &&
      rollouts
        .filter((one) => one.timeline.status === 'active')
        .slice(0, 5)
        .map((one) => rolloutPart(one, kills)),
    h(
      'p.part',
      h(
        'small',
        'The console shows the features that this server uses. ',
        link('#/features', 'See all features'),
      ),
    ),
  ];
}
