// Lists, creates and revokes the service tokens of scripts and adapters.

import { UNVERSIONED, get, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { some, tenantText } from '../lib/format.js';
import { dimensionFields, loadTenants, typedTenant } from '../shared/tenants.js';
import { action, copyable } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { chip, filters, matches, noMatch, sortedBy, textFilter } from '../ui/filters.js';
import { pageThrough, paged } from '../ui/paging.js';
import { empty, field, head, note, quote, status, time } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { dateAndClock } from '../ui/time_input.js';
import { toast } from '../ui/toast.js';

/** @typedef {Api['ServiceToken']} Token */

export const lists = ['service-tokens'];

const STATES = { active: 'Active', expired: 'Expired', revoked: 'Revoked' };
/** The first role is the default, so it is the one with the fewest rights. */
const ROLES = {
  flags: 'only evaluates flags',
  adapter: 'reads resources and reports on them',
  editor: 'reads and changes resources',
  viewer: 'reads resources and, unless confined, the rest',
  operator: 'a viewer that kills and restores',
  approver: 'a viewer that reads all requests',
  auditor: 'reads only the audit',
  admin: 'reads and changes everything',
};
const CONFINABLE = ['adapter', 'editor', 'viewer'];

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
    isUnsaved: () => true,
    leaving: { question: 'Have you stored the token?', discard: 'Yes, close', keep: 'Not yet' },
  });

/** @param {Api['KindSummary'][]} kinds */
function adapterField(kinds) {
  const names = new Set(kinds.flatMap(({ adapters }) => adapters.map(({ name }) => name)));
  return [
    field(
      'Adapter',
      h('input', { name: 'adapter', list: 'adapters', required: true, autocomplete: 'off' }),
      'The token reports only as this one',
    ),
    h(
      'datalist',
      { id: 'adapters' },
      [...names].map((name) => h('option', name)),
    ),
  ];
}

/** @param {Api['KindSummary'][]} kinds */
const kindsField = (kinds) =>
  h(
    'div',
    { role: 'group', 'aria-label': 'Kinds' },
    h('p.ends', 'Kinds', h('small', 'Tick none for all')),
    h(
      'div.checkboxes',
      kinds.map(({ kind }) =>
        h('label.chip', h('input', { type: 'checkbox', name: `kind.${kind}` }), kind),
      ),
    ),
  );

/** @param {string} chosen @param {Api['KindSummary'][]} kinds @param {Api['TenantList']} known */
const tokenFields = (chosen, kinds, known) => [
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
  chosen === 'adapter' && adapterField(kinds),
  CONFINABLE.includes(chosen) && [dimensionFields(known, {}, 'Empty for all'), kindsField(kinds)],
  field('Lifetime', h('input', { name: 'ttl' }), 'Such as 12h or 30d; empty for the longest'),
  field('Owner', h('input', { name: 'owner', maxlength: 256 }), 'Optional'),
  field('Description', h('input', { name: 'description', maxlength: 256 }), 'Optional'),
];

/** @param {Record<string, string>} values @param {Api['KindSummary'][]} all */
function orderOf({ name, role, adapter, ttl, owner, description, ...limits }, all) {
  const tenant = typedTenant(limits);
  const kinds = all.map(({ kind }) => kind).filter((kind) => limits[`kind.${kind}`]);
  return {
    name,
    role,
    adapter,
    ttl,
    owner,
    description,
    tenant: tenantText(tenant) ? tenant : undefined,
    kinds: kinds.length ? kinds : undefined,
  };
}

async function askCreation() {
  const [{ kinds }, known] = await Promise.all([get('kinds'), loadTenants()]);
  ask({
    title: 'Create a service token',
    fields: ({ role }) => tokenFields(role, kinds, known),
    cancel: 'Cancel',
    confirm: 'Create the token',
    run: async (values) =>
      showOnce(await post('service-tokens', { seen: UNVERSIONED }, orderOf(values, kinds))),
  });
}

/** @param {Token} token */
const limitsOf = ({ adapter, tenant, kinds }) =>
  [adapter && `as ${adapter}`, tenantText(tenant), some(kinds)].filter(Boolean).join(' · ');

/** @param {Token} token */
const askRevocation = ({ id, name, createdAt }) =>
  ask({
    title: `Revoke the token of ${name}?`,
    effects: [
      [
        'off',
        [
          'Its id is ',
          h('code', id),
          ', and it was created on ',
          time(createdAt, dateAndClock),
          '.',
        ],
      ],
      ['kill', 'Every replica refuses it from the next request on, and its watches end.'],
      ['warn', 'This cannot be undone.'],
    ],
    reason: 'Administrators and auditors see this',
    cancel: 'Keep it',
    confirm: 'Revoke the token',
    danger: true,
    async run({ reason }) {
      await post('service-tokens/{id}/revoke', { id, seen: UNVERSIONED }, { reason });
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
  {
    title: 'Role',
    sort: 'role',
    look: 'word',
    cell: (token) => [token.role, note(limitsOf(token))],
  },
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
      action('Revoke…', () => askRevocation(token), {
        look: 'bad',
        of: `${token.name} ${token.id}`,
      }),
  },
];

/** @param {Route} route */
export async function load({ query: { q, state, sort = '-createdAt' } }) {
  const { tokens } = await get('service-tokens');
  const found = tokens.filter((one) =>
    matches([one.principal, one.role, limitsOf(one), one.owner, one.description, one.createdBy], q),
  );
  const chosen = found.filter((one) => !state || state === stateOf(one));
  const list = await pageThrough('tokens', sortedBy(chosen, sort), (token) => token.id);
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
            textFilter('q', 'Name, id, role, tenant or owner'),
            Object.entries(STATES).map(([value, label]) =>
              chip('state', value, label, found.filter((one) => stateOf(one) === value).length),
            ),
          ),
          paged(list, table(list.rows, COLUMNS, { keyOf: list.keyOf, sorted: sort, otherwise })),
        ]
      : empty('There is no service token.', 'Create one here, or with halo tokens create.'),
  ];
}
