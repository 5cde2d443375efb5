// Shows how two states of a resource differ.

import { h } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { note } from '../ui/parts.js';

/**
 * An empty object or list is a leaf. Each path names one place: `a.b`, `["a.b"]` and `[0]` differ.
 * @param {unknown} value @param {string} path @returns {[string, string][]}
 */
function leaves(value, path) {
  const isBranch = value && typeof value === 'object' && !JSON.isRawJSON?.(value);
  const members = isBranch ? Object.entries(value) : [];
  if (!members.length) return [[path, JSON.stringify(value)]];
  return members.flatMap(([key, inner]) => {
    if (Array.isArray(value)) return leaves(inner, `${path}[${key}]`);
    return leaves(
      inner,
      /^[\w/-]+$/.test(key) ? `${path}.${key}` : `${path}[${JSON.stringify(key)}]`,
    );
  });
}

/** @param {Resource} resource */
const leavesOf = ({ spec, labels, references }) =>
  new Map(
    Object.entries({ spec, labels, references }).flatMap(([name, part]) =>
      Object.keys(part ?? {}).length ? leaves(part, name) : [],
    ),
  );

/** @param {Resource} older @param {Resource} newer */
export function changedPaths(older, newer) {
  const [from, to] = [older, newer].map(leavesOf);
  return [...new Set([...to.keys(), ...from.keys()])]
    .map((path) => ({ path, from: from.get(path), to: to.get(path) }))
    .filter((change) => change.from !== change.to);
}

/** @param {Resource} older @param {Resource} newer */
export function differences(older, newer, most = 20) {
  const paths = changedPaths(older, newer);
  return [
    paths
      .slice(0, most)
      .map(({ path, from, to }) =>
        h('div', h('code', path), ' ', h('bdi', from ?? 'none'), ' → ', h('bdi', to ?? 'none')),
      ),
    paths.length > most && note(count(paths.length - most, 'more change')),
  ];
}
