// Creates resources.

import { href } from '../lib/address.js';
import { UNVERSIONED, send } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { fullName, tenantText } from '../lib/format.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { field, link, note } from '../ui/parts.js';
import { toast } from '../ui/toast.js';
import { firstSpec } from './first_spec.js';
import { neededKinds } from './kind_choice.js';
import { readKind } from './kinds.js';
import {
  CODE,
  LABELS_HINT,
  parseLabels,
  parseObject,
  refuseRounded,
  retryKeys,
} from './resource_edit.js';
import { ResourcePicker } from './resource_picker.js';
import { kindName } from './resources.js';
import { maskOf, masked } from './secrets.js';
import {
  creatableTenants,
  dimensionFields,
  hasTenants,
  isComplete,
  loadTenants,
  mayChoose,
  mayEdit,
  parseTenant,
  typedTenant,
} from './tenants.js';

/** @typedef {Api['KindSummary']} Kind */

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

/** A child gets its owner's tenant. @param {Kind} kind @param {Resource} owner */
const mayCreateBelow = ({ kind }, { tenancy = {} }) =>
  mayEdit({ kind, tenancy }) && isComplete(tenancy);

/** @param {Kind} kind @param {Kind[]} readable */
const readsAllItNeeds = (kind, readable) =>
  neededKinds(kind).every((name) => readable.some((one) => one.kind === name));

/**
 * Returns nothing if the user may not read that kind.
 * @param {string | undefined} name @param {Kind[]} kinds
 * @param {Omit<import('./resource_picker.js').Wanted, 'kind'>} wanted
 */
function pickerOf(name, kinds, wanted) {
  const kind = kinds.find((one) => one.kind === name);
  const parent = kinds.find((one) => one.kind === kind?.parent);
  return kind && new ResourcePicker({ ...wanted, kind, parent });
}

/** @param {Api['KindDefinition']} definition @param {Kind[]} kinds */
const targetPickers = ({ references = [] }, kinds) =>
  references.flatMap(
    ({ ref_type: type, target_kind: target, min = 0, max = 0 }) =>
      pickerOf(target, kinds, { type, min, max }) ?? [],
  );

/** @param {import('./kinds.js').MaskedDefinition} definition */
function specField(definition) {
  const { kind, schema } = definition;
  const spec = firstSpec(masked(schema, maskOf(definition, 'schema')));
  refuseRounded(spec, 'spec', 'halo apply');
  const text = JSON.stringify(spec, null, 2);
  const rows = Math.min(text.split('\n').length + 2, 14);
  const editor = h('textarea', { ...CODE, name: 'spec', rows }, text);
  return h(
    'div',
    field('Spec', editor, 'A JSON object'),
    schema &&
      note(
        'It starts with the required fields and the defaults. ',
        h('a', { href: href('kinds', kind), target: '_blank' }, 'Show all fields in a new tab'),
      ),
  );
}

/**
 * @param {string} kind @param {Record<string, string>} values @param {ResourcePicker[]} targets
 */
function requestBody(kind, { name, spec, labels }, targets) {
  const references = Object.fromEntries(
    targets
      .filter(({ chosen }) => chosen.length)
      .map(({ wanted, chosen }) => [
        wanted.type,
        chosen.map((one) => ({ id: one.id, kind: one.kind })),
      ]),
  );
  // The spec is checked here but sent as typed, because parsing would round its numbers.
  parseObject(spec, 'spec');
  const rest = { kind, name, labels: parseLabels(labels), references };
  return `${JSON.stringify(rest).slice(0, -1)},"spec":${spec}}`;
}

/**
 * @param {Kind} kind @param {Kind[]} kinds @param {Api['Tenancy'][]} offered
 * @param {Resource} [owner] Without it, the user chooses the owner of a child.
 */
async function askCreate(kind, kinds, offered, owner) {
  const [definition, known] = await Promise.all([
    readKind(kind.kind),
    kind.parent ? undefined : loadTenants(),
  ]);
  /** @param {Resource} one */
  const accepts = (one) => mayCreateBelow(kind, one);
  const owners = owner ? undefined : pickerOf(kind.parent, kinds, { min: 1, max: 1, accepts });
  const targets = targetPickers(definition, kinds);
  const spec = specField(definition);
  const keyOf = retryKeys();
  const widest = offered.length === 1 ? offered[0] : {};
  /** @param {Record<string, string>} values */
  const tenancyOf = (values) =>
    owners?.chosen[0]?.tenancy ?? {
      ...widest,
      ...parseTenant(values.tenant),
      ...typedTenant(values),
    };
  /** The server would refuse a tenant that is half typed. @param {Api['Tenancy']} tenancy */
  const usable = (tenancy) =>
    isComplete(tenancy) && mayChoose(tenantText(tenancy)) ? tenancy : {};
  ask({
    title: `Create ${kindName(kind.kind)}`,
    fields: (values, draw) =>
      h(
        'div.editor.stack',
        hasTenants() && !owners && tenantFields(offered, values.tenant, known),
        field(
          'Name',
          h('input', { name: 'name', required: true, autocomplete: 'off' }),
          'Lower-case letters, digits and hyphens',
        ),
        owners?.view(usable(widest), draw),
        targets.map((picker) => picker.view(usable(tenancyOf(values)), draw)),
        spec,
        field('Labels', h('textarea', { ...CODE, name: 'labels', rows: 2 }), LABELS_HINT),
      ),
    cancel: 'Cancel',
    confirm: `Create the ${kindName(kind.kind)}`,
    async run(values) {
      [owners, ...targets].forEach((picker) => picker?.check());
      const tenancy = tenancyOf(values);
      if (!isComplete(tenancy)) throw new Error('Name the tenant');
      const above = owner ?? owners?.chosen[0];
      const path = above ? `${above.href}/${kind.plural}` : kind.path;
      const { name } = values;
      const body = requestBody(kind.kind, values, targets);
      const params = { tenant: tenantText(tenancy), seen: UNVERSIONED };
      const headers = { 'Idempotency-Key': keyOf(path + params.tenant + body) };
      const { id } = await (await send('POST', path, params, body, headers)).json();
      const shown = fullName({ name: above ? `${above.name}/${name}` : name, tenancy });
      toast([link(href('resources', id), shown), ' is created.']);
    },
  });
}

/** @param {Kind} kind @param {Kind[]} kinds @param {string} [tenant] The list is narrowed to it. */
export function createButton(kind, kinds, tenant) {
  const offered = creatableTenants(kind.kind, parseTenant(tenant));
  return (
    offered.length > 0 &&
    readsAllItNeeds(kind, kinds) &&
    action(`Create ${kindName(kind.kind)}…`, () => askCreate(kind, kinds, offered), { look: 'go' })
  );
}

/** @param {Kind} kind @param {Kind[]} kinds @param {Resource} owner */
export const createChildButton = (kind, kinds, owner) =>
  mayCreateBelow(kind, owner) &&
  readsAllItNeeds(kind, kinds) &&
  action(`Create ${kindName(kind.kind)}…`, () =>
    askCreate(kind, kinds, [owner.tenancy ?? {}], owner),
  );
