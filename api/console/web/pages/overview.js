// Overview: what needs attention, then figures, then lists. It has only what the server uses,
// and a team's member gets only the part about resources.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, number, share, some } from '../lib/format.js';
import { mayOpen } from '../lib/routes.js';
import { may, state } from '../lib/state.js';
import { experimentTable, withRollout } from '../shared/experiments.js';
import { byCount, convergence, releaseState } from '../shared/releases.js';
import { UNREADY_ADVICE, notServed, shortName } from '../shared/replicas.js';
import { rolloutPart } from '../shared/rollouts.js';
import { spark } from '../ui/charts.js';
import {
  columns,
  digest,
  empty,
  facts,
  head,
  link,
  named,
  note,
  part,
  quote,
  soft,
  status,
  time,
} from '../ui/parts.js';
import { table } from '../ui/table.js';
import { fullCounters } from './overview_budgets.js';
import { figure, task, taskList } from './overview_parts.js';
import {
  failedResources,
  kindsPart,
  loadTeamOverview,
  readResources,
  resourceFigures,
} from './overview_resources.js';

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

const MOST_EXPERIMENTS = 10;
const MOST_ROLLOUTS = 5;

async function read() {
  const { features } = state.me;
  const [summary, fleet, resources, kills, releases, experiments, rollouts, audit, sinks] =
    await Promise.all([
      get('summary'),
      features.policy ? get('fleet', { limit: 0 }) : undefined,
      features.resources ? readResources() : undefined,
      features.policy ? get('killswitch') : undefined,
      features.policy ? get('releases') : undefined,
      features.experiments ? get('experiments') : [],
      features.rollouts ? get('rollouts') : [],
      may('audit') ? get('audit', { limit: 1 }).catch(() => undefined) : undefined,
      may('audit') && features.auditExport ? get('audit/sinks').catch(() => undefined) : undefined,
    ]);
  return { summary, fleet, resources, kills, releases, experiments, rollouts, audit, sinks };
}

/** @typedef {Awaited<ReturnType<typeof read>>} Data */

/** @param {Rollout[]} rollouts */
const stoppedRollouts = (rollouts) =>
  rollouts
    .filter((one) => one.state?.halted || one.stateError)
    .map(({ rollout: { name }, state: last, stateError }) =>
      task(
        'bad',
        [`The rollout ${name} has stopped. `, quote(stateError ?? last?.haltReason)],
        named('rollouts', name, 'Open rollout'),
        last?.lastAt,
      ),
    );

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
function tasks({ summary, resources, releases, rollouts, audit, sinks }) {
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
    resources && failedResources(resources),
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
  return taskList(all.flat(2));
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

/** @param {Data} data */
function figures({ summary, releases, experiments, resources }) {
  const { hosts, devices, requests, kills, runningExperiments: running } = summary;
  const { features } = state.me;
  const published = releases?.rings.filter((ring) => ring.published) ?? [];
  const machines = hosts.total + devices.unreported;
  return h(
    'ul.figures',
    resources && resourceFigures(resources, features.devices),
    features.devices &&
      figure(
        '#/fleet',
        machines,
        machines === 1 ? 'device' : 'devices',
        `${number(devices.active + devices.unreported)} enrolled`,
        devices.unreported > 0 && `, ${number(devices.unreported)} not reported yet`,
      ),
    features.releases &&
      figure(
        '#/releases',
        published.length,
        published.length === 1 ? 'release' : 'releases',
        `for ${count(releases?.rings.length ?? 0, 'ring')}`,
      ),
    features.experiments &&
      figure(
        '#/experiments?status=running',
        running,
        running === 1 ? 'experiment running' : 'experiments running',
        `${number(experiments.length)} in the policy`,
      ),
    features.requests &&
      requests &&
      figure(
        '#/approvals',
        requests.pending,
        requests.pending === 1 ? 'pending request' : 'pending requests',
        requests.oldestAt && ['oldest: ', time(requests.oldestAt)],
      ),
    features.kills &&
      figure(
        '#/kills',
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

/**
 * @param {number} shown @param {number} total @param {string} what @param {string} address
 */
const theRest = (shown, total, what, address) =>
  total > shown &&
  h('p.more', `${number(shown)} of ${number(total)} ${what} shown`, link(address, 'Show all'));

export async function load() {
  if (!may('read')) return loadTeamOverview();
  const data = await read();
  const { resources, releases, fleet, kills, rollouts } = data;
  const running = data.experiments
    .filter((one) => one.status === 'running')
    .map((one) => withRollout(one, rollouts));
  const active = rollouts.filter((one) => one.timeline.status === 'active');
  return () => [
    head('Overview'),
    columns(part('Needs attention', null, tasks(data)), part('Server', null, controlPlane(data))),
    figures(data),
    resources && kindsPart(resources),
    releases &&
      fleet &&
      part(
        'Rings',
        'the groups that get a release one after another',
        ringTable(releases.rings, fleet),
      ),
    kills &&
      running.length > 0 &&
      part(
        'Experiments',
        null,
        experimentTable(running.slice(0, MOST_EXPERIMENTS), kills),
        theRest(MOST_EXPERIMENTS, running.length, 'experiments', '#/experiments'),
      ),
    kills && [
      active.slice(0, MOST_ROLLOUTS).map((one) => rolloutPart(one, kills)),
      theRest(MOST_ROLLOUTS, active.length, 'active rollouts', '#/rollouts'),
    ],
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
