// One user: devices, spend, groups, sessions and requests, as far as the viewer may read them.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { age, number } from '../lib/format.js';
import { may, state } from '../lib/state.js';
import { limitText, spend, standing } from '../shared/budgets.js';
import { deviceRows, goodStanding, reasonText, revokeButton } from '../shared/devices.js';
import { requestTimeline } from '../shared/requests.js';
import { askRevocation, revocationRows } from '../shared/revocations.js';
import { askEnd } from '../shared/sessions.js';
import { action } from '../ui/buttons.js';
import { pageThrough, paged } from '../ui/paging.js';
import {
  columns,
  empty,
  facts,
  head,
  link,
  named,
  note,
  part,
  rows,
  soft,
  status,
  time,
  under,
} from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = [
  'devices',
  'fleet',
  'releases',
  'requests',
  'revocations',
  'audit',
  'directory',
];

/** @param {Api['UserSessions']} sessions */
const sessionPart = ({ logins, revokedAt, revokedBy, error }) =>
  part(
    'Sessions',
    revokedAt && ['last ended ', time(revokedAt), revokedBy && ` by ${revokedBy}`],
    table(
      logins,
      [
        { title: 'Logged in', cell: (row) => time(row.at) },
        { title: 'From', cell: (row) => row.ip },
        { title: 'Expires', look: 'num', cell: (row) => time(row.expiresAt) },
      ],
      {
        otherwise: error
          ? empty('The logins could not be read.', error)
          : empty('The audit log shows no live session.', 'A login appears here until it expires.'),
      },
    ),
  );

/** A user must stay revocable while the counters cannot be read. @param {string} id */
const readSpend = (id) =>
  get('budgets', { key: `user:${id}` }).then(
    (answer) => answer.budgets,
    () => undefined,
  );

/** @param {Api['BudgetStatus'][] | undefined} counters */
const spendPart = (counters) =>
  part(
    'Spend',
    null,
    counters
      ? rows(
          '1fr 1fr 1fr',
          counters.map((one) =>
            h(
              'li',
              { key: one.budget },
              h(
                'div',
                h('b', named('budgets', one.budget)),
                note(limitText({ ...one, name: one.budget })),
              ),
              h('div', standing(one)),
              spend(one),
            ),
          ),
          empty('No spend is counted for this user.', 'Only budgets for each user count it.'),
        )
      : empty('The spend could not be read.'),
  );

/** An enrollment keeps the groups of its login. @param {Api['UserDetail']} user */
function groupFacts({ groups, directory }) {
  const enrolled = groups.join(', ');
  if (!directory) return { Groups: enrolled || soft('none known') };
  return {
    Account: directory.active ? status('ok', 'Active') : status('off', 'Inactive'),
    Groups: directory.groups.length
      ? directory.groups.map((name, i) => [i > 0 && ', ', named('directory', name)])
      : soft('none'),
    'Groups for the ring': enrolled !== directory.groups.join(', ') && enrolled,
  };
}

/** @param {Route} route */
export async function load({ id }) {
  const user = await get('users/{id}', { id, posture: true });
  const { ring, devices, posture, sessions, revocations, requests } = user;
  const { features } = state.me;
  const counters = features.budgets ? await readSpend(user.id) : undefined;
  const live = devices.filter(({ device }) => !device.revoked && age(device.expiresAt) < 0).length;
  const list = await pageThrough('devices', devices, (one) => one.device.id);
  return () => [
    head(
      under('users', 'Users', id),
      posture.compliant
        ? goodStanding(devices, 'Their')
        : status(live ? 'bad' : 'none', reasonText(posture.reason)),
      may('admin') && [
        action('End sessions…', () => askEnd(id)),
        action('Revoke credentials…', () => askRevocation(id), { look: 'bad' }),
      ],
    ),
    columns(
      [
        features.budgets && spendPart(counters),
        features.devices &&
          part(
            'Devices',
            [
              `${number(live)} enrolled`,
              devices.length > live && `, ${number(devices.length - live)} revoked or expired`,
            ],
            paged(
              list,
              deviceRows(list.rows, empty('They have enrolled no device.'), revokeButton),
            ),
          ),
        sessions && sessionPart(sessions),
        features.credentials &&
          revocations &&
          part('Revoked credentials', null, revocationRows(revocations)),
      ],
      [
        facts({
          Ring: ring && link(href('debug', '', { user: id }), ring),
          ...groupFacts(user),
          'Audit log': may('audit') && link(href('audit', '', { actor: id }), 'What they did'),
        }),
        features.requests &&
          requests &&
          part('Requests', null, requestTimeline(requests, empty('They have asked for nothing.'))),
      ],
    ),
  ];
}
