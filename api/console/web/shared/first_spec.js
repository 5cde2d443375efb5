// Makes the spec that a new resource starts from: the required fields and the defaults of a schema.

/** @typedef {Record<string, unknown>} Schema */
/** @typedef {{root: unknown, steps: number}} Walk */

/** A schema may refer to itself, and may be far larger than its text. */
const MOST_LEVELS = 12;
const MOST_STEPS = 20_000;

/** @param {unknown} value @returns {Schema} */
const membersOf = (value) => (typeof value === 'object' ? { ...value } : {});
/** @param {unknown} value @returns {unknown[]} */
const itemsOf = (value) => (Array.isArray(value) ? value : []);

/** No mask may be saved. The server fills in a default that is left out. @param {unknown} value */
const isMasked = (value) => JSON.stringify(value ?? null).includes('***');

/** It follows only JSON pointers. @param {unknown} reference @param {unknown} root */
function targetOf(reference, root) {
  if (typeof reference !== 'string' || !/^#(\/|$)/.test(reference)) return undefined;
  return decodeURIComponent(reference)
    .split('/')
    .slice(1)
    .map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'))
    .reduce((inner, step) => membersOf(inner)[step], root);
}

/**
 * Returns all schemas that apply to one value. Of several alternatives, it takes the first.
 * @param {unknown} value @param {Walk} walk @returns {Schema[]}
 */
function partsOf(value, walk, level = 0) {
  if (!value || level > MOST_LEVELS || ++walk.steps > MOST_STEPS) return [];
  const schema = membersOf(value);
  const inner = [
    targetOf(schema.$ref, walk.root),
    ...itemsOf(schema.allOf),
    itemsOf(schema.oneOf)[0],
    itemsOf(schema.anyOf)[0],
  ];
  return [schema, ...inner.flatMap((one) => partsOf(one, walk, level + 1))];
}

/** @param {Schema[]} parts @param {string} name */
const keyword = (parts, name) => parts.find((part) => Object.hasOwn(part, name))?.[name];

/** @param {Schema[]} parts @param {Walk} walk @param {number} level */
function firstObject(parts, walk, level) {
  const required = new Set(parts.flatMap((part) => itemsOf(part.required).map(String)));
  const properties = parts.map((part) => membersOf(part.properties));
  const names = new Set([...required, ...properties.flatMap((one) => Object.keys(one))]);
  return Object.fromEntries(
    [...names].flatMap((name) => {
      const own = properties.flatMap((one) => partsOf(one[name], walk));
      const isWanted = required.has(name) || keyword(own, 'default') !== undefined;
      return isWanted && !keyword(own, 'readOnly') && !isMasked(keyword(own, 'default'))
        ? [[name, firstValue(own, walk, level + 1)]]
        : [];
    }),
  );
}

/** @param {Schema[]} parts @param {Walk} walk @param {number} level @returns {unknown} */
function firstValue(parts, walk, level) {
  const given = [keyword(parts, 'default'), keyword(parts, 'const')]
    .concat(itemsOf(keyword(parts, 'enum')))
    .find((value) => value !== undefined && !isMasked(value));
  if (given !== undefined) return given;
  if (level > MOST_LEVELS) return null;
  const implied = keyword(parts, 'properties') || keyword(parts, 'required') ? 'object' : 'string';
  const type = [keyword(parts, 'type')].flat().find((one) => one !== 'null') ?? implied;
  if (type === 'object') return firstObject(parts, walk, level);
  if (type === 'array') {
    const item = parts.flatMap((part) => partsOf(part.items, walk));
    return keyword(parts, 'minItems') ? [firstValue(item, walk, level + 1)] : [];
  }
  if (type === 'integer' || type === 'number') return keyword(parts, 'minimum') ?? 0;
  return type === 'boolean' ? false : '';
}

/** @param {unknown} schema It is masked. A kind without one starts from an empty object. */
export function firstSpec(schema) {
  const walk = { root: schema, steps: 0 };
  return firstObject(partsOf(schema, walk), walk, 0);
}
