// Creates resources.

import { href } from '../lib/address.js';
import { send } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { fullName, tenantText } from '../lib/format.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { field, link } from '../ui/parts.js';
import { toast } from '../ui/toast.js';
import { kindName } from './resources.js';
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
