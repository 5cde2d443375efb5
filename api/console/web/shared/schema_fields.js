// Lists the fields of a JSON Schema. It follows no `$ref`; definitions get rows of their own.

/**
 * @typedef {object} SchemaField
 * @property {string} path
 * @property {string} type
 * @property {boolean} isRequired
 * @property {string} description
 * @property {string[]} limits
 * @property {{rule: string, message: string}[]} rules
 */

const RULES = 'x-kubernetes-validations';
const ALTERNATIVES = ['allOf', 'anyOf', 'oneOf'];
const DEFINITIONS = ['$defs', 'definitions'];
/** All other keywords are listed as limits. */
const SHOWN_APART = ['type', 'description', 'properties', RULES, ...ALTERNATIVES, ...DEFINITIONS];

/** @param {unknown} value @returns {Record<string, unknown>} */
const membersOf = (value) => (typeof value === 'object' ? { ...value } : {});
/** @param {unknown} value @returns {unknown[]} */
const itemsOf = (value) => (Array.isArray(value) ? value : []);
/** @param {unknown} value */
const textOf = (value) => (typeof value === 'string' ? value : '');

/** @param {unknown} value @returns {SchemaField[]} */
export function schemaFields(value, path = 'spec', isRequired = false) {
  const schema = membersOf(value);
  const properties = membersOf(schema.properties);
  const required = itemsOf(schema.required).map(textOf);
  const nested = Object.entries({ items: '[]', additionalProperties: '.*' }).filter(
    ([key]) => typeof schema[key] === 'object',
  );
  const apart = [...SHOWN_APART, ...nested.map(([key]) => key)];
  if (required.every((name) => Object.hasOwn(properties, name))) apart.push('required');
  const own = {
    path,
    type: value === false ? 'forbidden' : [schema.type].flat().map(textOf).join(' or '),
    isRequired,
    description: textOf(schema.description),
    limits: Object.entries(schema)
      .filter(([key]) => !apart.includes(key))
      .map(([key, limit]) => `${key.replace('x-kubernetes-', '')}: ${JSON.stringify(limit)}`),
    rules: itemsOf(schema[RULES])
      .map(membersOf)
      .map(({ rule, message }) => ({ rule: textOf(rule), message: textOf(message) })),
  };
  return [
    own,
    ...Object.entries(properties).flatMap(([name, inner]) =>
      schemaFields(inner, `${path}.${name}`, required.includes(name)),
    ),
    ...nested.flatMap(([key, suffix]) => schemaFields(schema[key], path + suffix)),
    ...ALTERNATIVES.flatMap((key) =>
      itemsOf(schema[key]).flatMap((inner, i) => schemaFields(inner, `${path} (${key} ${i + 1})`)),
    ),
    ...DEFINITIONS.flatMap((key) =>
      Object.entries(membersOf(schema[key])).flatMap(([name, inner]) => schemaFields(inner, name)),
    ),
  ];
}
