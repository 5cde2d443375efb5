// One kind: its definition, and the fields and rules of its schema.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, number } from '../lib/format.js';
import { kindButtons } from '../shared/kind_actions.js';
import { SOURCES, differingFiles, kindLink, readKind, writablePart } from '../shared/kinds.js';
import { schemaFields } from '../shared/schema_fields.js';
import { maskOf, masked, maskedJson } from '../shared/secrets.js';
import { filters, matches, noMatch, textFilter } from '../ui/filters.js';
import {
  columns,
  empty,
  facts,
  head,
  link,
  note,
  part,
  say,
  soft,
  status,
  time,
  under,
} from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['kinds'];

const FIELDS_SHOWN = 200;

/** @typedef {import('../shared/schema_fields.js').SchemaField} SchemaField */

/** @param {SchemaField} field */
const fieldDetails = ({ description, limits, rules }) => [
  description && note(h('bdi', { title: description }, description.split('\n\n')[0])),
  limits.map((limit) => h('div', h('code', limit))),
  rules.map(({ rule, message }) =>
    h('div', h('code', `rule: ${rule}`), message && note(h('bdi', message))),
  ),
];

/** @param {SchemaField[]} fields @param {string | undefined} q */
function fieldTable(fields, q) {
  const found = fields.filter(({ path }) => matches([path], q));
  return [
    filters(textFilter('q', 'Filter by path')),
    table(
      found.slice(0, FIELDS_SHOWN),
      [
        { title: 'Field', cell: ({ path }) => h('code', path) },
        { title: 'Type', cell: ({ type, isRequired }) => [type, isRequired && note('required')] },
        { title: 'Default, limits and rules', look: 'prose', cell: fieldDetails },
      ],
      { keyOf: ({ path }) => path, otherwise: noMatch('field') },
    ),
    found.length > FIELDS_SHOWN &&
      note(`The filter finds ${count(found.length - FIELDS_SHOWN, 'more field')}.`),
  ];
}

/** @param {Api['KindDefinition']} definition @param {Api['KindSummary'][]} kinds */
function definitionFacts(definition, kinds) {
  const { parent_kind: parent, status: { source = 'file', updatedAt, updatedBy } = {} } =
    definition;
  return facts({
    Source: SOURCES[source],
    Changed: updatedAt && [time(updatedAt), ' by ', h('bdi', updatedBy)],
    Plural: definition.plural,
    Parent: parent && [
      kindLink(parent, kinds),
      soft(` (${definition.on_parent_delete ?? 'restrict'})`),
    ],
    Adapters: definition.required_adapters?.join(', ') ?? soft('none'),
    Reports: definition.verified_reports && 'verified',
    'Deletion delay': definition.deletion_delay,
    References: definition.references?.map(
      ({ ref_type: type, target_kind: target, min = 0, max }) =>
        h(
          'div',
          `${type}: `,
          kindLink(target, kinds),
          soft(` (${min} ${max ? `to ${max}` : 'or more'})`),
        ),
    ),
    Conditions: definition.conditions?.map(({ type }) => type).join(', '),
    Names: `${definition.name_min_len ?? 1} to ${definition.name_max_len ?? 100} bytes`,
  });
}

/** @param {Route} route */
export async function load({ id, query }) {
  const [definition, { kinds, differingKinds }] = await Promise.all([readKind(id), get('kinds')]);
  const mask = definition.schema ? maskOf(definition, 'schema') : null;
  const fields = definition.schema && schemaFields(masked(definition.schema, mask));
  const skipped = definition.status?.skippedRules ?? [];
  const json = () => maskedJson(writablePart(definition), mask && { schema: mask });
  return () => [
    head(
      under('kinds', 'Kinds', id),
      link(href('resources', '', { kind: id }), 'Open its resources'),
      kindButtons(definition),
    ),
    differingFiles(differingKinds),
    definition.schema_rules === false &&
      say(
        'off',
        'Defaults, list types and validation rules do not apply.',
        'They need schema_rules: true.',
      ),
    columns(
      h(
        'div.schema',
        skipped.length > 0 &&
          part(
            'Skipped rules',
            'Halo cannot run these',
            skipped.map((rule) => h('div', status('warn', rule))),
          ),
        part(
          'Fields',
          fields && number(fields.length),
          fields
            ? fieldTable(fields, query.q)
            : empty('The kind has no schema.', 'A spec may be any object.'),
        ),
      ),
      part(
        'Definition',
        null,
        definitionFacts(definition, kinds),
        h('details', h('summary', 'As JSON'), json()),
      ),
    ),
  ];
}
