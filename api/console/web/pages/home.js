// My tools: a user's own tools, devices and requests.

import { UNVERSIONED, fromPolicy, get, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { some } from '../lib/format.js';
import { state } from '../lib/state.js';
import { deviceRows, goodStanding, reasonText, revokeOwnButton } from '../shared/devices.js';
import { itemName, loadRequests, requestTimeline } from '../shared/requests.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { paged } from '../ui/paging.js';
import {
  columns,
  empty,
  facts,
  field,
  head,
  note,
  outside,
  part,
  pullRequest,
  rows,
  soft,
  status,
  time,
} from '../ui/parts.js';
import { table } from '../ui/table.js';
import { toast } from '../ui/toast.js';
import { launchers } from './home_launchers.js';

export const lists = ['me/devices', 'requests', 'releases'];

/** @param {Api['OwnDevices']} own */
function verdict({ devices, posture }) {
  if (posture.compliant) return goodStanding(devices, 'Your');
  return devices.some(({ device, expired }) => !device.revoked && !expired)
    ? status('bad', 'Gateways may refuse you. ', reasonText(posture.reason))
    : status('none', 'You have no enrolled device.');
}

/** @param {Api['OwnProfile']} profile */
const tools = (profile) =>
  h(
    'div.stack',
    table(Object.keys(profile.harnesses), [
      { title: 'Tool', cell: (tool) => tool },
      { title: 'Version', cell: (tool) => h('code', profile.harnesses[tool]) },
      { title: 'Models', cell: (tool) => profile.harnessModels[tool]?.join(', ') },
      { title: 'Default model', cell: (tool) => profile.harnessDefault[tool] },
    ]),
    facts({ 'MCP servers': some(profile.mcpServers, 50), Sandbox: profile.sandbox }),
  );

/** @param {Api['CatalogItem']} wanted @param {string} [prURL] That of an earlier approval. */
const askFor = ({ kind, item, needsTicket }, prURL) =>
  ask({
    title: itemName({ kind, item }),
    effects: [
      Boolean(prURL) && [
        'warn',
        [
          'This is approved. Ask again only if its pull request was closed.',
          note(pullRequest(prURL)),
        ],
      ],
      ['busy', 'An approver decides. You get it once the policy has been changed.'],
    ],
    fields: () =>
      needsTicket && field('Ticket', h('input', { name: 'ticket', autocomplete: 'off' })),
    reason: 'The approvers see this',
    cancel: 'Cancel',
    confirm: 'Send the request',
    async run({ reason, ticket }) {
      await post('requests', { seen: UNVERSIONED }, { kind, item, justification: reason, ticket });
      toast('Your request is pending.');
    },
  });

/** @param {Api['AccessRequest']} request */
const withdraw = (request) =>
  ask({
    title: `Withdraw: ${itemName(request)}`,
    effects: [['off', 'Nobody can approve this request any more. You can ask again.']],
    cancel: 'Keep the request',
    confirm: 'Withdraw the request',
    async run() {
      await post('requests/{id}/withdraw', { id: request.id, seen: UNVERSIONED });
      toast('Your request is withdrawn.');
    },
  });

/** @param {Api['CatalogItem']} item @param {Api['AccessRequest'][]} requests */
function offer(item, requests) {
  const name = itemName(item);
  const last = requests.find((request) => itemName(request) === name);
  const approved = last?.status === 'approved' ? last : undefined;
  return h(
    'li',
    { key: name },
    h('b', name),
    approved
      ? soft('Approved. It waits for a change of policy.', note(pullRequest(approved.prURL)))
      : soft(item.desc),
    h(
      'div.acts',
      last?.status === 'pending'
        ? [
            soft('Asked ', time(last.createdAt)),
            action('Withdraw…', () => withdraw(last), { of: name }),
          ]
        : action(approved ? 'Ask again…' : 'Ask…', () => askFor(item, approved?.prURL), {
            of: name,
          }),
    ),
  );
}

/** @param {Route} route */
export async function load({ query }) {
  const { me } = state;
  const [own, catalog, requests] = await Promise.all([
    get('me/devices', { posture: true }),
    fromPolicy('catalog'),
    loadRequests({ user: me.id }),
  ]);
  return () => [
    head('My tools', verdict(own)),
    columns(
      [
        part(
          'Tools',
          me.ring && `ring ${me.ring}`,
          me.profile
            ? tools(me.profile)
            : empty('You are in no ring.', 'Your tools appear here once a policy puts you in one.'),
        ),
        part('Set up a device', null, launchers(query.launcher, own.devices.length)),
        me.selfService &&
          catalog &&
          part(
            'Request access',
            null,
            rows(
              '2fr 3fr 128px',
              catalog.items.map((item) => offer(item, requests.rows)),
              empty('There is nothing more to request.'),
            ),
          ),
      ],
      [
        part(
          'Devices',
          null,
          deviceRows(
            own.devices,
            empty('You have no devices.', 'Set one up to see it here.'),
            revokeOwnButton,
          ),
        ),
        part(
          'Requests',
          null,
          paged(requests, requestTimeline(requests.rows, empty('You have asked for nothing.'))),
        ),
        h(
          'p.part',
          h(
            'small',
            'Is something missing or broken? ',
            me.supportURL ? outside(me.supportURL, 'Ask for help') : 'Ask your administrator.',
          ),
        ),
      ],
    ),
  ];
}
