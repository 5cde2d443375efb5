// Shows how two states of a resource, or two definitions of a kind, differ.

import { h } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { note, soft } from '../ui/parts.js';
import { HIDDEN, maskAt, maskOf, membersOf, secret } from './secrets.js';

/** @typedef {{json: string, mask: Mask}} Leaf */

/**
 * An empty object or list is a leaf. Each path names one place: `a.b`, `["a.b"]` and `[0]` differ.
 * @param {unknown} value @param {Mask} mask @param {string} path @returns {[string, Leaf][]}
 */
function leaves(value, mask, path) {
  const members = membersOf(value);
  if (!members.length) return [[path, { json: JSON.stringify(value), mask }]];
  return members.flatMap(([key, inner]) => {
    const step = /^[\w/-]+$/.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
    return leaves(inner, maskAt(mask, key), path + (Array.isArray(value) ? `[${key}]` : step));
  });
}

/** @param {Compared} resource */
const leavesOf = (resource) =>
  new Map(
    /** @type {const} */ (['spec', 'labels', 'references', 'definition']).flatMap((name) => {
      const mask = name === 'references' ? null : maskOf(resource, name);
      return membersOf(resource[name]).length ? leaves(resource[name], mask, name) : [];
    }),
  );

/** @param {Compared} older @param {Compared} newer */
export function changedPaths(older, newer) {
  const [from, to] = [older, newer].map(leavesOf);
  return [...new Set([...to.keys(), ...from.keys()])]
    .map((path) => ({ path, from: from.get(path), to: to.get(path) }))
    .filter((change) => change.from?.json !== change.to?.json);
}

/** @param {ReturnType<typeof changedPaths>[number]} change @param {boolean} isDraft */
function difference({ path, from, to }, isDraft) {
  // A field that is a secret on one side is hidden on both. A draft has only the mask of its base,
  // which says where the secrets are, but not how the new values look.
  const hidesAll = [from, to].some((leaf) => leaf?.mask === HIDDEN || (isDraft && leaf?.mask));
  const [before, after] = [from, to].map((leaf) => {
    const mask = hidesAll ? HIDDEN : leaf?.mask;
    if (!leaf || typeof mask !== 'string') return { view: h('bdi', leaf?.json ?? 'none') };
    return { mask, view: secret(JSON.stringify(mask), leaf.json) };
  });
  const looksTheSame = before.mask && before.mask === after.mask;
  return h(
    'div',
    [h('code', path), ' ', h('span', before.view), ' → ', h('span', after.view)],
    looksTheSame && [' ', soft('(a secret differs)')],
  );
}

/** @param {Compared} older @param {Compared} newer */
export function differences(older, newer, most = 20) {
  const paths = changedPaths(older, newer);
  return [
    paths.slice(0, most).map((change) => difference(change, older.secrets === newer.secrets)),
    paths.length > most && note(count(paths.length - most, 'more change')),
  ];
}
