// One device: why it is or is not compliant, its tools and its last reports.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { age, count, date, some } from '../lib/format.js';
import { may } from '../lib/state.js';
import { deviceState, nameOf, reasonText, revokeButton } from '../shared/devices.js';
import { image } from '../ui/charts.js';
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
  say,
  soft,
  status,
  time,
  timeline,
  under,
} from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['fleet', 'devices', 'releases'];

/** @param {Api['DeviceDetail']} detail */
function checks({ device, last, posture }) {
  /** @type {[string, boolean, Child][]} */
  const all = [
    [
      'Enrollment',
      !device.revoked && age(device.expiresAt) < 0,
      device.revoked ? 'It is revoked.' : ['Valid until ', time(device.expiresAt, date)],
    ],
    [
      'Reports',
      Boolean(last) && !posture?.reason?.endsWith(' ago'),
      ['Last reported: ', time(last?.lastSeen)],
    ],
    [
      'Drift',
      !last?.drift.length,
      last?.drift.length ? last.drift.map((path) => h('code.line', path)) : 'None is reported.',
    ],
    ['Release', !posture?.reason, last?.digest ? digest(last.digest) : 'None is reported.'],
  ];
  const first = all.findIndex(([, passes]) => !passes);
  /** @param {number} i */
  const result = (i) => {
    if (first < 0 || i < first) return status('ok', 'Passes');
    return i === first ? status('bad', 'Fails') : status('none', 'Not checked');
  };
  return table(all, [
    { title: 'Check', cell: ([name]) => name },
    { title: 'Finding', cell: ([, , words]) => words },
    { title: 'Result', look: 'word', cell: (check) => result(all.indexOf(check)) },
  ]);
}

/** @param {Api['HarnessVersions']} versions */
function toolStatus({ want, installed }) {
  if (!installed) return status('warn', 'Not installed');
  return want === installed ? status('ok', 'Up to date') : status('warn', 'Other version');
}

/** @param {Api['HostReport']} report @returns {[State, string]} */
function finding({ drift, lastError, errorCode }) {
  if (lastError || errorCode) return ['bad', `Error: ${lastError ?? errorCode}`];
  return drift.length ? ['warn', `Drift in ${some(drift, 3)}`] : ['ok', 'No drift'];
}

/** Equal reports in a row make one entry. @param {Api['HostReport'][]} history */
function reports(history) {
  const tones = history.map((report) => finding(report)[0].replace('ok', 'done'));
  const clean = tones.filter((tone) => tone === 'done').length;
  const texts = history.map((report) => finding(report)[1] + report.digest);
  const starts = [...texts.keys()].filter((i) => texts[i] !== texts[i - 1]);
  const label = `${clean} of ${count(history.length, 'report')} without drift or error`;
  return part(
    'Last reports',
    label,
    h(
      'div.stack',
      h(
        'div.ticks',
        image(label),
        tones.toReversed().map((tone) => h(`i.${tone}`)),
      ),
      timeline(
        starts.map((start, i) => {
          const report = history[start];
          const [state, words] = finding(report);
          const more = (starts[i + 1] ?? history.length) - start - 1;
          return [
            state,
            [
              h('bdi', words),
              report.digest && [', release ', digest(report.digest)],
              note(time(report.lastSeen), more > 0 && `, and in ${count(more, 'report')} before`),
            ],
          ];
        }),
      ),
    ),
  );
}

/** Only the audit log has the time and the reason. @param {Api['Device']} device */
async function readRevocation({ id, userID }) {
  if (!may('audit')) return 'An admin or an auditor can see who revoked it, when and why.';
  const log = await get('audit', { action: 'device.revoke', target: id }).catch(() => undefined);
  if (!log) return 'The audit log, which says who revoked it, could not be read.';
  const [entry] = log.entries;
  if (!entry) {
    return [
      'It has no audit entry of its own. It may have been revoked with all devices of its owner. ',
      link(href('audit', '', { target: userID }), 'See the owner’s entries'),
    ];
  }
  const { actor, time: at, details: { reason } = {} } = entry;
  return [h('bdi', actor), ' revoked it ', time(at), reason ? [': ', quote(reason)] : '.'];
}

/** @param {Route} route */
export async function load({ id }) {
  const detail = await get('devices/{id}', { id, posture: true });
  const { device, last, history, posture } = detail;
  const [state, word, advice] = deviceState(detail);
  const revocation = device.revoked && (await readRevocation(device));
  return () => [
    head(
      under('fleet', 'Devices', nameOf(detail)),
      status(state, `${word}. It belongs to `, h('bdi', device.userID), '.'),
      revokeButton(detail),
    ),
    advice &&
      (posture?.reason && !revocation
        ? say('bad', 'Gateways may refuse its owner.', reasonText(posture.reason), ' ', advice)
        : say(
            state,
            word === 'Error' ? 'Its last report has an error.' : 'The server refuses this device.',
            advice,
            revocation && note(revocation),
          )),
    columns(
      [
        part('Compliance checks', 'they stop at the first failure', checks(detail)),
        part(
          'Tools',
          null,
          table(
            Object.entries(last?.harnesses ?? {}),
            [
              { title: 'Tool', cell: ([tool]) => tool },
              { title: 'Installed', cell: ([, one]) => h('code', one.installed || soft('none')) },
              { title: 'Expected', cell: ([, one]) => h('code', one.want) },
              { title: 'State', look: 'word', cell: ([, one]) => toolStatus(one) },
            ],
            { otherwise: empty('It has reported no tools.') },
          ),
        ),
        history.length > 0 && reports(history),
      ],
      facts({
        Owner: named('users', device.userID),
        'Groups at enrollment': device.groups?.join(', '),
        Ring: last?.ring && link(href('fleet', '', { ring: last.ring }), last.ring),
        Release: digest(last?.digest),
        Experiment: last?.experiment && [
          named('experiments', last.experiment),
          last.variant && `, ${last.variant}`,
          last.killed && ', killed',
        ],
        'Last seen': time(last?.lastSeen ?? device.lastSeen),
        Enrolled: time(device.createdAt),
        Expires: time(device.expiresAt),
        Id: h('code', device.id),
      }),
    ),
  ];
}
