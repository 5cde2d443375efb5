// Tenants, and what the user's grants allow in each. The server decides; these rules only keep the
// pages from offering what it would refuse.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { size, tenantText } from '../lib/format.js';
import { may, state, stored } from '../lib/state.js';
import { choice, filters, textFilter } from '../ui/filters.js';
import { field, note, soft } from '../ui/parts.js';

/** @typedef {Api['Tenancy']} Tenancy */
/** @typedef {Pick<Resource, 'kind' | 'tenancy'>} Target */

const VALUE = '[\\w.\\-]{1,63}';

const dimensions = () => state.me.tenantDimensions ?? [];
export const hasTenants = () => Boolean(state.me.tenantDimensions);

/** Reads `org=acme,team=pay`. @returns {Tenancy} */
export const parseTenant = (text = '') =>
  Object.fromEntries(text ? text.split(',').map((pair) => pair.split('=')) : []);

/** @param {Tenancy} wide @param {Tenancy} narrow */
export const covers = (wide, narrow = {}) =>
  Object.entries(wide).every(([key, value]) => narrow[key] === value);

/** @param {Tenancy} one @param {Tenancy} other */
const overlaps = (one, other) => covers(one, { ...one, ...other });

/** @param {Tenancy} tenant */
const isValid = (tenant) =>
  Object.entries(tenant).every(
    ([key, value = '']) =>
      dimensions().some((one) => one.key === key) && new RegExp(`^${VALUE}$`).test(value),
  );

/** @param {string[]} roles @param {string} [kind] */
const grantedTenants = (roles, kind) =>
  state.me.grants
    .filter(({ role, kinds }) => roles.includes(role) && (!kind || !kinds || kinds.includes(kind)))
    .map(({ tenant = {} }) => tenant);

/** @param {string} [kind] */
const readable = (kind) => (may('read') ? [{}] : grantedTenants(['viewer', 'editor'], kind));
/** @param {string} kind */
const editable = (kind) => grantedTenants(['editor', 'admin'], kind);

/** @param {Target} target */
export const mayRead = ({ kind, tenancy }) => readable(kind).some((one) => covers(one, tenancy));

/** @param {Target | undefined} target */
export const mayEdit = (target) =>
  target ? editable(target.kind).some((one) => covers(one, target.tenancy)) : may('admin');

/** A shared address can name any tenant. @param {string} [text] */
export function mayChoose(text) {
  const tenant = parseTenant(text);
  return isValid(tenant) && readable().some((one) => overlaps(one, tenant));
}

/** Notes the tenant to which a list is narrowed, for the way back to it. */
export const rememberTenant = (tenant = '') => stored('sessionStorage', 'tenant', tenant);

/** Returns that tenant, unless its list would lack the resource. @param {Target} [target] */
export function tenantOfList(target) {
  const tenant = stored('sessionStorage', 'tenant') ?? '';
  return covers(parseTenant(tenant), target?.tenancy) && mayChoose(tenant) ? tenant : undefined;
}

/** Returns the widest tenants for a new resource. @param {string} kind @param {Tenancy} chosen */
export function creatableTenants(kind, chosen) {
  const all = editable(kind)
    .filter((one) => isValid(one) && overlaps(one, chosen))
    .map((one) => ({ ...one, ...chosen }));
  return all.filter(
    (one, i) => !all.some((other, j) => covers(other, one) && (j < i || !covers(one, other))),
  );
}

/** Says whether a new resource can have this tenant. @param {Tenancy} tenant */
export const isComplete = (tenant = {}) =>
  !hasTenants() ||
  (Object.keys(tenant).length > 0 &&
    dimensions().every(({ key, required }) => !required || tenant[key]));

/** @returns {Promise<Api['TenantList']>} */
export const loadTenants = async () =>
  hasTenants() ? get('tenants') : { tenants: [], complete: true };

/** @param {Api['TenantList']} known @param {string} [chosen] */
export function tenantChoice({ tenants, complete }, chosen) {
  if (!chosen && tenants.length < (may('read') ? 1 : 2)) return null;
  const names = tenants.map(({ tenancy }) => tenantText(tenancy));
  return filters(
    complete
      ? choice('tenant', may('read') ? 'All tenants' : 'All my tenants', names)
      : textFilter('tenant', `Tenant, such as ${names[0]}`, { isReady: (text) => !text }),
  );
}

/**
 * Says what the chosen tenant stores. Without a choice, it names the largest.
 * @param {Api['TenantList']} known @param {string} [chosen]
 */
export function storedNote({ tenants, maxBytes }, chosen) {
  const [largest] = tenants
    .filter(({ tenancy, storedBytes }) => storedBytes && covers(parseTenant(chosen), tenancy))
    .sort((a, b) => Number(b.storedBytes) - Number(a.storedBytes));
  if (!largest) return null;
  const required = Object.entries(largest.tenancy).filter(([name]) =>
    dimensions().some((one) => one.key === name && one.required),
  );
  return note(
    !chosen && tenants.length > 1 ? 'The largest tenant, ' : 'The tenant ',
    h('bdi', tenantText(Object.fromEntries(required))),
    !chosen && tenants.length > 1 ? ', stores ' : ' stores ',
    `${size(Number(largest.storedBytes))} in resources of all kinds.`,
    maxBytes ? ` Its cap is ${size(maxBytes)}.` : '',
  );
}

/** @param {Target} target */
export const tenantOf = ({ tenancy }) => tenantText(tenancy) || (hasTenants() && soft('no tenant'));

/** Lists show this below the name. @param {Target} target */
export const tenantNote = (target) => hasTenants() && note(tenantOf(target));

/**
 * Asks for each dimension that `fixed` leaves open, and suggests the values that are in use.
 * @param {Api['TenantList']} known @param {Tenancy} fixed
 * @param {string} [ifEmpty] This hint makes every dimension optional.
 */
export const dimensionFields = ({ tenants }, fixed, ifEmpty) =>
  dimensions().map(({ key, required }, i) => {
    const used = tenants.flatMap(({ tenancy }) => (covers(fixed, tenancy) && tenancy[key]) || []);
    const input = h('input', {
      name: `tenant.${key}`,
      list: `dimension-${i}`,
      pattern: VALUE,
      title: 'Up to 63 letters, digits, dots, underscores and hyphens',
      required: required && !ifEmpty,
      autocomplete: 'off',
    });
    return (
      !fixed[key] && [
        field(`Tenant: ${key}`, input, ifEmpty ?? (required ? undefined : 'Optional')),
        h(
          'datalist',
          { id: `dimension-${i}` },
          [...new Set(used)].map((value) => h('option', value)),
        ),
      ]
    );
  });

/** Reads the fields of `dimensionFields`. @param {Record<string, string>} values */
export const typedTenant = (values) =>
  Object.fromEntries(
    dimensions().flatMap(({ key }) =>
      values[`tenant.${key}`] ? [[key, values[`tenant.${key}`]]] : [],
    ),
  );
