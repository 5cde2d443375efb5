// Decoded records of the journal, for the pages of streams and transactions.

import { here, href } from '../lib/address.js';
import { h } from '../lib/dom.js';
import { clock, date, number, tenantText } from '../lib/format.js';
import { digest, facts, link, soft, time } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @typedef {Api['JournalRecord']} Row */
/** @typedef {{tenancy?: {key: string, value: string}[]}} Fields */
/** @typedef {{type?: string | number, record?: Fields} & Partial<Api['AuditEntry']>} Decoded */

/** What each stream holds. @type {Record<string, string>} */
export const PURPOSES = {
  audit: 'Who did what, as a hash chain',
  killswitch: 'Kills and restores',
  resources: 'Resources and their specs',
  'controller-state': 'The controller’s decisions and outbox',
  documents: 'Verdicts, rollouts, freezes, service tokens and the cursors of sinks',
  statuses: 'Adapters’ reports and the conditions of resources',
  enrollments: 'Tokens that enroll a device',
  devices: 'Devices and their revocations',
  sightings: 'When each device was last seen',
  reports: 'Devices’ reports',
  'audit-debts': 'Audit entries that wait for the log to recover',
  'session-revocations': 'Ended sessions',
  credentials: 'Revoked credentials',
  requests: 'Access requests',
  effects: 'Pull requests that people asked for',
  directory: 'Provisioned users and groups',
  recovery: 'Lost history and lost writes',
  lineage: 'The store’s id and the branches of its history',
  kinds: 'Kinds of resources and their schemas',
};

/** @param {string} at */
export const moment = (at) =>
  date(at) === date(new Date().toISOString()) ? clock(at) : `${date(at)}, ${clock(at)}`;

/** @param {number} tx */
export const transactionLink = (tx) => link(href('transactions', String(tx)), number(tx));

/** An audit entry is stored as it is, and any other record with its type. @param {Row} row */
export const decoded = (row) => /** @type {Decoded} */ (row.record);

/** These say best which record it is, so they come first. */
const NAMING = [
  'name',
  'tenant',
  'hostname',
  'user',
  'user_id',
  'adapter',
  'state',
  'kind',
  'generation',
];

/** @param {unknown} value */
const isShortText = (value) => typeof value === 'string' && value !== '' && value.length <= 80;

/** Lists the short fields in one line. @param {Row} row */
function gist(row) {
  const { record, actor, target, details } = decoded(row);
  const pairs = record?.tenancy?.map(({ key, value }) => [key, value]) ?? [];
  const all = record
    ? { tenant: tenantText(Object.fromEntries(pairs)), ...record }
    : { actor, name: details?.name, tenant: details?.tenant, target };
  /** @param {string} name */
  const rank = (name) => (NAMING.includes(name) ? NAMING.indexOf(name) : NAMING.length);
  return Object.entries(all)
    .filter(([name, value]) => name === 'generation' || (name !== 'href' && isShortText(value)))
    .sort(([a], [b]) => rank(a) - rank(b))
    .slice(0, 4)
    .map((pair) => pair.join(': '))
    .join(', ');
}

/** @param {Row} row */
const whole = (row) =>
  h(
    'div.stack',
    h('pre.record', JSON.stringify(decoded(row).record ?? row.record, null, 2)),
    facts({
      Time: row.at,
      Key: row.key && h('code', row.key),
      Replaces:
        Boolean(row.previous) &&
        link(
          href('streams', row.stream, { from: row.previous, show: idOf(row, row.previous) }),
          `position ${number(row.previous ?? 0)}`,
        ),
      Checksum: h('code', row.checksum),
      Digest: h('code', row.digest),
    }),
  );

/** @param {Row} row */
export const idOf = (row, position = row.position) => `${row.stream}:${position}`;

/**
 * A row unfolds by its position.
 * @param {Row[]} rows
 * @param {string | undefined} show It is the id of the unfolded row.
 * @param {'stream' | 'transaction'} of All rows belong to one of these.
 * @param {Child} otherwise
 */
export const recordTable = (rows, show, of, otherwise) =>
  table(
    rows,
    [
      {
        title: 'Position',
        cell: (row) =>
          h(
            'a.unfolds',
            {
              href: here({ show: idOf(row) === show ? '' : idOf(row) }),
              'aria-expanded': String(idOf(row) === show),
            },
            number(row.position),
          ),
      },
      of === 'stream' && { title: 'Time', look: 'wide', cell: (row) => time(row.at, moment) },
      of === 'stream'
        ? { title: 'Transaction', look: 'word', cell: (row) => transactionLink(row.tx) }
        : {
            title: 'Stream',
            cell: ({ stream, position }) =>
              link(href('streams', stream, { from: position }), stream),
          },
      { title: 'Type', cell: (row) => String(decoded(row).action ?? decoded(row).type) },
      { title: 'Content', look: 'wide prose', cell: (row) => h('span.gist', soft(gist(row))) },
      { title: 'Digest', look: 'wide word soft', cell: (row) => digest(row.digest) },
    ],
    {
      keyOf: (row) => idOf(row),
      marks: (row) => ({ 'aria-current': idOf(row) === show }),
      below: (row) => idOf(row) === show && whole(row),
      otherwise,
    },
  );
