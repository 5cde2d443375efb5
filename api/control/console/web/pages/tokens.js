// Lists, creates and revokes the service tokens of scripts and adapters.

import { get, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { action, copyable } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { chip, filters, matches, noMatch, sortedBy, textFilter } from '../ui/filters.js';
import { pageThrough, paged } from '../ui/paging.js';
import { empty, field, head, note, quote, status, time } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { toast } from '../ui/toast.js';

/** @typedef {Api['ServiceToken']} Token */

export const lists = ['service-tokens'];

const STATES = { active: 'Active', expired: 'Expired', revoked: 'Revoked' };
const ROLES = {
  viewer: 'reads and watches',
  operator: 'also kills and restores',
  approver: 'also reads all requests',
  auditor: 'reads only the audit',
  admin: 'also changes and reports on resources',
};

/** @param {Token} token */
function stateOf({ revoked, expired }) {
  if (revoked) return 'revoked';
  return expired ? 'expired' : 'active';
}

/** The secret lives only in this dialog. @param {Api['CreatedServiceToken']} created */
const showOnce = ({ token, serviceToken }) =>
  ask({
    title: `The token of ${serviceToken.name}`,
    effects: [
      ['warn', 'Store it now. It is not shown again.'],
      ['tick', 'Give it to halo as HALO_TOKEN, or send it as a bearer token.'],
    ],
    fields: () => copyable(token),
    cancel: 'Done',
  });

const tokenFields = () => [
  field(
    'Name',
    h('input', { name: 'name', required: true, autofocus: true, maxlength: 63 }),
    'In lower case, such as dns-adapter',
  ),
  field(
    'Role',
    h(
      'select',
      { name: 'role' },
      Object.entries(ROLES).map(([role, may]) => h('option', { value: role }, `${role}: ${may}`)),
    ),
  ),
  field('Lifetime', h('input', { name: 'ttl' }), 'Such as 12h or 30d; empty for the longest'),
  field('Owner', h('input', { name: 'owner', maxlength: 256 }), 'Optional'),
  field('Description', h('input', { name: 'description', maxlength: 256 }), 'Optional'),
];

const askCreation = () =>
  ask({
    title: 'Create a service token',
    fields: tokenFields,
    cancel: 'Cancel',
    confirm: 'Create the token',
    run: async (values) => showOnce(await post('service-tokens', {}, values)),
  });

/** @param {Token} token */
const askRevocation = ({ id, name }) =>
  ask({
    title: `Revoke the token of ${name}?`,
    effects: [
      ['kill', 'Every replica refuses it from the next request on, and its watches end.'],
      ['warn', 'This cannot be undone.'],
    ],
    reason: 'Administrators and auditors see this',
    cancel: 'Keep it',
    confirm: 'Revoke the token',
    danger: true,
    async run({ reason }) {
      await post('service-tokens/{id}/revoke', { id }, { reason });
      toast(`The token of ${name} is revoked.`);
    },
  });

/** @param {Token} token */
function stateCell({ revoked, expired, scope }) {
  if (revoked) return status('kill', 'Revoked');
  if (expired) return status('off', 'Expired');
  return Object.keys(scope).length ? status('warn', 'Unusable') : status('ok', 'Active');
}

/** @param {Token} token */
const nameCell = (token) => [
  h('bdi', token.name),
  note(h('code', token.id)),
  token.description && note(h('bdi', token.description)),
  token.revoked
    ? note(quote(token.revokeReason), ' ', h('bdi', token.revokedBy), ', ', time(token.revokedAt))
    : Object.keys(token.scope).length > 0 && note('Halo cannot enforce its scope. Replace it.'),
];

/** @type {Column<Token>[]} */
const COLUMNS = [
  { title: 'Name', sort: 'name', look: 'prose', cell: nameCell },
  { title: 'State', look: 'word', cell: stateCell },
  { title: 'Role', sort: 'role', look: 'word', cell: (token) => token.role },
  { title: 'Owner', sort: 'owner', look: 'wide', cell: (token) => h('bdi', token.owner) },
  { title: 'Created', sort: 'createdAt', look: 'num wide', cell: (token) => time(token.createdAt) },
  {
    title: 'Expires',
    sort: 'expiresAt',
    look: 'num wide',
    cell: (token) => !token.revoked && time(token.expiresAt),
  },
  {
    title: '',
    look: 'num',
    cell: (token) =>
      stateOf(token) === 'active' &&
      action('Revoke…', () => askRevocation(token), { look: 'bad', of: token.name }),
  },
];

/** @param {Route} route */
export async function load({ query: { q, state, sort = '-createdAt' } }) {
  const { tokens } = await get('service-tokens');
  const found = tokens.filter(
    (one) =>
      (!state || state === stateOf(one)) &&
      matches([one.principal, one.role, one.owner, one.description, one.createdBy], q),
  );
  const list = await pageThrough('tokens', sortedBy(found, sort), (token) => token.id);
  const otherwise = noMatch('token');
  return () => [
    head(
      'Service tokens',
      'A service token gives a script or an adapter one role, for a limited time.',
      action('Create token…', askCreation, { look: 'go' }),
    ),
    tokens.length
      ? [
          filters(
            textFilter('q', 'Filter by name, id, role or owner'),
            Object.entries(STATES).map(([value, label]) =>
              chip('state', value, label, tokens.filter((one) => stateOf(one) === value).length),
            ),
          ),
          paged(list, table(list.rows, COLUMNS, { keyOf: list.keyOf, sorted: sort, otherwise })),
        ]
      : empty('There is no service token.', 'Create one here, or with halo tokens create.'),
  ];
}
