// Replicas: who is alive, how far each is, who holds which lease, and this one's latencies.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capital, count, number } from '../lib/format.js';
import { UNREADY_ADVICE, notServed, shortName } from '../shared/replicas.js';
import { latencyChart, minutesNeeded } from '../ui/latency.js';
import { empty, head, note, part, say, soft, status, time } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @type {string[]} */
export const lists = [];
/** Heartbeats are not in the journal, so no change announces them. */
export const pollMs = 1000;

/** The server counts a replica as live for this long after its heartbeat. */
const LIVE_MS = 3000;

/** @type {Record<string, string>} */
const STORES = { postgres: 'one Postgres database', file: 'SQLite', memory: 'memory' };

/** The work under each lease, by the start of its name. */
const JOBS = Object.entries({
  compaction: 'Removes replaced records',
  controller: 'Judges experiments and rollouts',
  retention: 'Removes old data',
  mirror: 'Writes the SQL mirror',
  'audit-signing': 'Signs the head of the audit log',
  'audit-export-': 'Sends the audit log to a sink',
  'notify-': 'Sends notifications',
});

/** @param {number} ms */
const seconds = (ms) => `${(ms / 1000).toFixed(ms < 10_000 ? 1 : 0)} s`;

/** @param {Api['Replica']} replica */
function health(replica) {
  if (!replica.live) return status('bad', 'Not responding');
  if (!replica.missingStreams.length) return status('ok', 'Live');
  return [
    replica.unready ? status('bad', 'Not ready') : status('warn', 'Live'),
    note(notServed(replica)),
  ];
}

/** @param {Api['ReplicaList']} answer */
const replicaTable = ({ replicas, ageMs }) =>
  table(
    replicas,
    [
      {
        title: 'Replica',
        cell: (row) => [
          shortName(row),
          row.self && note('It serves this page.'),
          h('span.narrow', note(row.version)),
        ],
      },
      { title: 'Status', look: 'word', cell: health },
      { title: 'Version', look: 'wide', cell: (row) => row.version },
      { title: 'Started', look: 'wide', cell: (row) => row.startedAt && time(row.startedAt) },
      {
        title: 'Leases',
        look: 'wide',
        cell: ({ live, leases }) =>
          (live && leases?.join(', ')) || soft(live && leases ? 'none' : 'unknown'),
      },
      { title: 'Lag', look: 'num', cell: (row) => count(row.lag, 'record') },
      {
        title: 'Heartbeat',
        look: 'num',
        cell: (row) => time(row.lastHeartbeat, () => `${seconds(row.silentMs + ageMs)} ago`),
      },
    ],
    { keyOf: (row) => row.name },
  );

/** @param {Api['Replica'][]} replicas */
const leaseTable = (replicas) =>
  table(
    replicas
      .flatMap((holder) => (holder.leases ?? []).map((lease) => ({ lease, holder })))
      .sort((a, b) => a.lease.localeCompare(b.lease)),
    [
      { title: 'Lease', cell: (row) => row.lease },
      { title: 'Held by', cell: (row) => shortName(row.holder) },
      {
        title: 'Its work',
        look: 'wide soft',
        cell: ({ lease }) => JOBS.find(([start]) => lease.startsWith(start))?.[1],
      },
    ],
    {
      otherwise: empty(
        'No live replica reports a lease.',
        'Another replica takes over a lost leader’s lease when it expires.',
      ),
    },
  );

/** @param {Api['ReplicaList']} answer */
function trouble({ replicas, ageMs, differingStreams }) {
  const silent = replicas.filter((replica) => !replica.live).length;
  const unready = replicas.filter((replica) => replica.unready).length;
  const versions = new Set(replicas.filter((one) => one.live).map((one) => one.version));
  if (ageMs > LIVE_MS) {
    return say(
      'bad',
      `The store has acknowledged no heartbeat of this replica for ${seconds(ageMs)}.`,
      'The tables show what it knew then.',
    );
  }
  if (differingStreams) {
    return say(
      'bad',
      'Replicas disagree about the state of a stream.',
      'Proven reads fail until they agree. The log’s line “replica digest mismatch” names both.',
    );
  }
  if (unready) {
    return say('bad', `${count(unready, 'replica is', 'replicas are')} not ready.`, UNREADY_ADVICE);
  }
  if (silent) {
    return say(
      'warn',
      `${count(silent, 'replica is', 'replicas are')} not responding.`,
      'A replica that has stopped leaves this list after a minute.',
    );
  }
  return (
    versions.size > 1 &&
    say('busy', `${number(versions.size)} versions are running.`, 'That is normal in an upgrade.')
  );
}

/**
 * @param {string} title @param {Api['CommitLatency']} latency @param {number} span
 * @param {string} covers
 */
const chart = (title, latency, span, covers) =>
  h(
    'div',
    h('h3', `${capital(title)} latency`),
    latencyChart(latency, title, span),
    h('p.footnote', covers),
  );

export async function load() {
  const answer = await get('replicas');
  const { replicas, backend, commits, catchUps } = answer;
  const live = replicas.filter((replica) => replica.live).length;
  // A replica catches up every second, so catch-ups go back furthest.
  const span = minutesNeeded(catchUps);
  return () => [
    head('Replicas', `${count(live, 'live replica')} on ${STORES[backend] ?? backend}.`),
    trouble(answer),
    replicaTable(answer),
    h(
      'p.footnote',
      'Each replica sends a heartbeat twice a second. Lag is how many records its last heartbeat ',
      'was behind the newest of any replica, so a busy store always shows some. ',
      'A replica catches up before it answers a read.',
    ),
    part(
      'Latency',
      'Of the replica that serves this page',
      h(
        'div.halves',
        chart(
          'commit',
          commits,
          span,
          'From asking for the journal’s lock until the store acknowledges the transaction.',
        ),
        chart(
          'catch-up',
          catchUps,
          span,
          'From asking the store for new records until they are applied. Most find none.',
        ),
      ),
    ),
    part('Leases', 'One replica at a time does each job', leaseTable(replicas)),
  ];
}
