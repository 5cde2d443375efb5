// Decides which kinds the list of resources offers, and on which of them it opens.

import { may, state } from '../lib/state.js';

/** @typedef {Api['KindSummary']} Kind */

/** Returns the kinds whose resources a new one needs. @param {Kind} kind */
export const neededKinds = ({ parent, references = [] }) => [
  ...(parent ? [parent] : []),
  ...references.filter(({ min }) => min).map(({ target_kind: target }) => target),
];

/** @param {Kind} stock @param {Kind[]} kinds */
const isInUse = ({ kind, parent, total }, kinds) =>
  total > 0 ||
  kinds.some((one) => one.kind === parent && one.total > 0) ||
  kinds.some((one) => !one.stock && neededKinds(one).includes(kind)) ||
  state.me.grants.some((grant) => grant.kinds?.includes(kind));

/**
 * A server with kinds of its own seldom runs HyperFleet's adapters, and without them only an admin
 * can remove a cluster. Such a server therefore offers its unused stock kinds only to admins.
 * @param {Kind[]} kinds
 */
export function offeredKinds(kinds) {
  if (kinds.every(({ stock }) => stock)) return kinds;
  const used = kinds.filter((one) => !one.stock || isInUse(one, kinds));
  return may('admin') ? [...new Set([...used, ...kinds])] : used;
}

/** @param {Kind[]} kinds @returns {Kind | undefined} */
export function openingKind(kinds) {
  /** An earlier wish counts for more than all later ones. @type {((kind: Kind) => boolean)[]} */
  const wishes = [({ total }) => total > 0, (kind) => !neededKinds(kind).length];
  return wishes.reduce(
    (left, wish) => (left.some(wish) ? left.filter(wish) : left),
    offeredKinds(kinds),
  )[0];
}
