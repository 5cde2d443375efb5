// Devices: the newest report of each host, versions by ring, and enrollments that do not report.

import { href } from '../lib/address.js';
import { get, send } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, number, share, some } from '../lib/format.js';
import { reportState } from '../shared/devices.js';
import { notSetUp } from '../shared/features.js';
import { byCount } from '../shared/releases.js';
import { bar } from '../ui/charts.js';
import { chip, choice, filters, noMatch, tabs, textFilter } from '../ui/filters.js';
import { loadPaged, pageThrough, paged } from '../ui/paging.js';
import { digest, empty, head, link, named, note, status, time } from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['fleet', 'devices'];

const STATES = /** @type {const} */ ([
  ['unreported', 'Not reported yet'],
  ['expired', 'Expired'],
  ['revoked', 'Revoked'],
]);

/** @typedef {Promise<(hosts: Api['HostSummary']) => Child>} Tab */

/** @param {Api['FleetRing'][]} rings */
const versionRows = (rings) =>
  rings.flatMap(({ ring, hosts, versions }) =>
    Object.entries(versions).flatMap(([harness, counts]) =>
      byCount(counts).map(([version, devices]) => ({ ring, hosts, harness, version, devices })),
    ),
  );

/** @type {Column<Api['HostReport']>[]} */
const HOST_COLUMNS = [
  { title: 'Host', sort: 'hostname', cell: (row) => named('devices', row.device, row.hostname) },
  {
    title: 'State',
    sort: 'drift',
    look: 'state',
    cell: (row) => [
      status(...reportState(row)),
      h('span.wide', note(some(row.drift, 1) || row.errorCode || row.lastError)),
    ],
  },
  { title: 'Owner', sort: 'user', look: 'wide quiet cut', cell: (row) => named('users', row.user) },
  { title: 'Ring', sort: 'ring', look: 'wide cut', cell: (row) => row.ring },
  { title: 'Release', sort: 'digest', look: 'wide word', cell: (row) => digest(row.digest) },
  {
    title: 'Tools',
    look: 'wide',
    cell: (row) =>
      some(
        Object.entries(row.harnesses).map(
          ([tool, { installed }]) => `${tool} ${installed || 'missing'}`,
        ),
        3,
      ),
  },
  { title: 'Last seen', sort: 'lastSeen', look: 'num', cell: (row) => time(row.lastSeen) },
];

/**
 * The totals ignore the filters, so a chip of a narrowed list needs a count of its own.
 * @param {Params} filter
 */
async function countChips(filter) {
  if (!Object.values(filter).some(Boolean)) return undefined;
  const [errors, drift, silent] = await Promise.all(
    ['error', 'drift', 'silent'].map(
      async (name) => (await get('fleet', { ...filter, [name]: true, limit: 0 })).matched ?? 0,
    ),
  );
  return { errors, drift, silent };
}

/** @param {Route['query']} query @returns {Tab} */
async function hostsTab({ q, ring, harness, version, drift, silent, error, sort = 'hostname' }) {
  const filter = { q, ring, harness, version, drift, silent, error };
  /** @type {Api['FleetRing'][]} */
  let rings = [];
  const counts = await countChips(filter);
  const list = await loadPaged(
    'hosts',
    async (limit, cursor) => {
      const page = await get('fleet', { ...filter, sort, limit, cursor });
      rings = page.rings;
      return { ...page, rows: page.hosts };
    },
    (row) => row.device ?? row.hostname,
  );
  const versions = versionRows(rings);
  return (hosts) =>
    hosts.total
      ? [
          filters(
            textFilter('q', 'Filter by host or owner'),
            choice(
              'ring',
              'All rings',
              rings.map((one) => one.ring),
            ),
            choice(
              'harness',
              'All tools',
              versions.map((one) => one.harness),
            ),
            choice(
              'version',
              'All versions',
              versions
                .filter((one) => !harness || one.harness === harness)
                .map((one) => one.version),
            ),
            chip('error', 'true', 'Error', (counts ?? hosts).errors),
            chip('drift', 'true', 'Drift', (counts ?? hosts).drift),
            chip('silent', 'true', 'No report for a day', (counts ?? hosts).silent),
          ),
          paged(
            list,
            table(list.rows, HOST_COLUMNS, {
              keyOf: list.keyOf,
              sorted: sort,
              otherwise: noMatch('device'),
            }),
          ),
        ]
      : empty(
          'No device has reported yet.',
          'Users enroll theirs under ',
          link('#/kiosk', 'My tools'),
          '.',
        );
}

/** @returns {Tab} */
async function versionsTab() {
  const list = await pageThrough(
    'versions',
    versionRows((await get('fleet', { limit: 0 })).rings),
    (row) => `${row.ring} ${row.harness} ${row.version}`,
  );
  return () =>
    paged(
      list,
      table(
        list.rows,
        [
          { title: 'Ring', cell: (row) => row.ring || 'none' },
          { title: 'Tool', cell: (row) => row.harness },
          {
            title: 'Version',
            // An empty filter selects all devices, so such a row has no list.
            cell: ({ ring, harness, version }) =>
              ring && version
                ? link(href('fleet', '', { ring, harness, version }), version)
                : version || 'missing',
          },
          { title: 'Devices', look: 'num', cell: (row) => number(row.devices) },
          {
            title: 'Share of the ring',
            look: 'chart wide',
            cell: ({ devices, hosts }) => bar(`${devices} of ${hosts}`, hosts, { busy: devices }),
          },
          { title: 'Percent', look: 'num', cell: (row) => share(row.devices, row.hosts) },
        ],
        { otherwise: empty('No device has reported a tool yet.') },
      ),
    );
}

/** @param {Route['query']} query @returns {Tab} */
async function enrollmentsTab({ tab, q, sort = '-createdAt' }) {
  const list = await loadPaged(
    'devices',
    async (limit, cursor) => {
      const response = await send('GET', 'devices', { state: tab, q, sort, limit, cursor });
      return {
        rows: /** @type {Api['Device'][]} */ (await response.json()),
        next: response.headers.get('X-Halo-Next') ?? undefined,
        matched: Number(response.headers.get('X-Halo-Matched')),
      };
    },
    (row) => row.id,
  );
  const otherwise = q ? noMatch('device', { tab }) : empty('No device is in this state.');
  return () => [
    filters(textFilter('q', 'Filter by host or owner')),
    paged(
      list,
      table(
        list.rows,
        [
          { title: 'Device', cell: (row) => named('devices', row.id, row.id.slice(0, 8)) },
          {
            title: 'Owner',
            sort: 'user',
            look: 'quiet',
            cell: (row) => named('users', row.userID),
          },
          { title: 'Enrolled', sort: 'createdAt', look: 'num', cell: (row) => time(row.createdAt) },
          {
            title: 'Expires',
            sort: 'expiresAt',
            look: 'num wide',
            cell: (row) => time(row.expiresAt),
          },
        ],
        { keyOf: list.keyOf, sorted: sort, otherwise },
      ),
    ),
  ];
}

/** @param {Route} route */
export async function load({ query }) {
  const other = query.tab === 'versions' ? versionsTab : enrollmentsTab;
  const [{ hosts, devices }, content] = await Promise.all([
    get('summary'),
    (query.tab ? other : hostsTab)(query),
  ]);
  /** @param {string | undefined} tab @param {string} title @param {number} [total] */
  const item = (tab, title, total) => ({
    title,
    total,
    address: href('fleet', '', { tab }),
    isCurrent: tab === query.tab,
  });
  return () => [
    head('Devices', [
      `${count(hosts.total, 'device has', 'devices have')} reported`,
      devices.unreported > 0 &&
        `, and ${count(devices.unreported, 'enrolled device has', 'enrolled devices have')} not`,
      '. Drift means that a managed file was changed on the device.',
    ]),
    notSetUp('devices'),
    tabs('Lists of devices', [
      item(undefined, 'Reported', hosts.total),
      item('versions', 'Versions by ring'),
      ...STATES.map(([state, title]) => item(state, title, devices[state])),
    ]),
    content(hosts),
  ];
}
