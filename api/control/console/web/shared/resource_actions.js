// Creates, deletes and force-deletes resources.

import { href } from '../lib/address.js';
import { send } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { fullName, some, tenantText } from '../lib/format.js';
import { may } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { field, link } from '../ui/parts.js';
import { toast } from '../ui/toast.js';
import { WHO_SEES_IT, kindName } from './resources.js';
import {
  creatableTenants,
  dimensionFields,
  hasTenants,
  isComplete,
  loadTenants,
  mayEdit,
  parseTenant,
  typedTenant,
} from './tenants.js';

/**
 * @param {Api['Tenancy'][]} offered @param {string | undefined} picked
 * @param {Api['TenantList']} [known] Without it, the user cannot add dimensions.
 */
function tenantFields(offered, picked, known) {
  const names = offered.map((one) => tenantText(one));
  const options = (names.length > 1 ? ['', ...names] : names).map((value) =>
    h('option', { value }, value || 'Choose one'),
  );
  const fixed = names.length > 1 ? picked && parseTenant(picked) : offered[0];
  return [
    names[0] && field('Tenant', h('select', { name: 'tenant', required: true }, options)),
    known && fixed && dimensionFields(known, fixed),
  ];
}

/**
 * @param {string} kind @param {string} path @param {Api['Tenancy'][]} offered
 * @param {Api['TenantList']} [known]
 */
const askCreate = (kind, path, offered, known) =>
  ask({
    title: `Create ${kindName(kind)}`,
    fields: (values) => [
      hasTenants() && tenantFields(offered, values.tenant, known),
      field(
        'Name',
        h('input', { name: 'name', required: true, autocomplete: 'off' }),
        'Lower-case letters, digits and hyphens',
      ),
      field('Spec', h('textarea', { name: 'spec', spellcheck: 'false' }, '{}'), 'A JSON object'),
    ],
    cancel: 'Cancel',
    confirm: `Create the ${kindName(kind)}`,
    async run({ name, spec, ...values }) {
      const tenancy = { ...parseTenant(values.tenant), ...typedTenant(values) };
      if (!isComplete(tenancy)) throw new Error('Name the tenant');
      const tenant = tenantText(tenancy);
      // The spec is checked here but sent as typed, because parsing would round its numbers.
      JSON.parse(spec);
      const body = `{"kind":${JSON.stringify(kind)},"name":${JSON.stringify(name)},"spec":${spec}}`;
      const { id } = await (await send('POST', path, { tenant }, body)).json();
      toast([link(href('resources', id), fullName({ name, tenancy })), ' is created.']);
    },
  });

/** @param {Api['KindSummary']} kind @param {string} [tenant] The list shows only this one. */
export function createButton({ kind, path }, tenant) {
  const offered = creatableTenants(kind, parseTenant(tenant));
  const open = async () => askCreate(kind, path, offered, await loadTenants());
  return offered.length > 0 && action(`Create ${kindName(kind)}…`, open, { look: 'go' });
}

/** A child gets its owner's tenant. @param {Api['KindSummary']} kind @param {Resource} owner */
export const createChildButton = ({ kind, plural }, { href: path, tenancy = {} }) =>
  mayEdit({ kind, tenancy }) &&
  isComplete(tenancy) &&
  action(`Create ${kindName(kind)}…`, () => askCreate(kind, `${path}/${plural}`, [tenancy]));

/** @param {Resource} resource */
export const deleteButton = ({ name, kind, tenancy, href: path }) =>
  mayEdit({ kind, tenancy }) &&
  action(
    'Delete…',
    () =>
      ask({
        title: `Delete ${fullName({ name, tenancy })}?`,
        effects: [
          ['kill', 'Its adapters tear it down, together with the resources that it owns.'],
          ['warn', 'A restore brings back the record, but not what they have torn down.'],
        ],
        reason: WHO_SEES_IT,
        typed: name,
        cancel: 'Keep it',
        confirm: `Delete the ${kindName(kind)}`,
        danger: true,
        async run({ reason }) {
          const headers = { 'X-Halo-Reason': encodeURIComponent(reason) };
          await send('DELETE', path, {}, undefined, headers);
          toast(`The deletion of ${name} has begun.`);
        },
      }),
    { look: 'bad' },
  );

/**
 * Only a resource that is being deleted can be forced.
 * @param {Resource} resource @param {import('./resource_detail.js').Detail} detail
 */
export const forceDeleteButton = ({ name, kind, tenancy, href: path }, { position, waits }) =>
  may('admin') &&
  action(
    'Force-delete…',
    () =>
      ask({
        title: `Force-delete ${fullName({ name, tenancy })}?`,
        effects: [
          ['kill', 'Halo removes it at once, together with all resources that it owns.'],
          waits.length > 0 && [
            'warn',
            `Halo stops waiting for ${some(waits.map(({ adapter }) => adapter))}.`,
          ],
          ['warn', 'What adapters have not torn down keeps running, and you must remove it.'],
        ],
        reason: WHO_SEES_IT,
        typed: name,
        cancel: 'Keep waiting',
        confirm: `Force-delete the ${kindName(kind)}`,
        danger: true,
        async run({ reason }) {
          const headers = { 'If-Match': `"${position}-0"` };
          await send('POST', `${path}/force-delete`, {}, JSON.stringify({ reason }), headers);
          toast(`${name} is removed.`);
        },
      }),
    { look: 'bad' },
  );
