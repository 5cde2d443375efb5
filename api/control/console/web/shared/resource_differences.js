// Shows how two states of a resource differ.

import { h } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { note } from '../ui/parts.js';

/** @param {unknown} value @returns {[string, string][]} */
const leaves = (value, path = '') =>
  value && typeof value === 'object' && !JSON.isRawJSON?.(value)
    ? Object.entries(value).flatMap(([key, inner]) => leaves(inner, path ? `${path}.${key}` : key))
    : [[path, JSON.stringify(value)]];

/** @param {Resource[]} versions The older and the newer one. */
export function differences(...versions) {
  const [from, to] = versions.map(
    ({ spec, labels, references }) => new Map(leaves({ spec, labels, references })),
  );
  const paths = [...new Set([...to.keys(), ...from.keys()])].filter(
    (path) => from.get(path) !== to.get(path),
  );
  return [
    paths
      .slice(0, 20)
      .map((path) =>
        h(
          'div',
          h('code', path),
          ' ',
          h('bdi', from.get(path) ?? 'none'),
          ' → ',
          h('bdi', to.get(path) ?? 'none'),
        ),
      ),
    paths.length > 20 && note(count(paths.length - 20, 'more change')),
  ];
}
