// The lists of resources that an address can name, and how many resources each has.

import { href } from '../lib/address.js';
import { sum } from '../lib/format.js';

/** @typedef {Api['KindSummary']} Kind */

/** This value of `kind` lists the resources of all kinds. */
export const ALL_KINDS = '*';
/** `wait` has one of these values, or the name of an adapter. */
export const [RECONCILED, PENDING, FAILED] = [':reconciled', ':pending', ':failed'];

/** Sums the kinds up as one. @param {Kind[]} kinds @returns {Kind} */
export function allKinds(kinds) {
  /** @param {'total' | 'reconciled' | 'pending' | 'failed'} member */
  const all = (member) => sum(kinds.map((kind) => kind[member]));
  return {
    kind: ALL_KINDS,
    plural: 'resources',
    path: '/api/hyperfleet/v1/resources',
    total: all('total'),
    reconciled: all('reconciled'),
    pending: all('pending'),
    failed: all('failed'),
    adapters: [],
  };
}

/** @param {Kind[]} kinds @param {string} name */
export const kindNamed = (kinds, name) =>
  name === ALL_KINDS ? allKinds(kinds) : kinds.find(({ kind }) => kind === name);

/** Returns the API's parameter `kind`. @param {Kind} kind */
export const kindFilter = ({ kind }) => (kind === ALL_KINDS ? undefined : kind);

/** Counts the list's rows with this `wait`. @param {Kind} kind @param {string} [wait] */
export function countOf({ total, reconciled, pending, failed, adapters }, wait) {
  if (!wait) return total;
  const ofState = { [RECONCILED]: reconciled, [PENDING]: pending - failed, [FAILED]: failed }[wait];
  return adapters.find(({ name }) => name === wait)?.waiting ?? ofState ?? 0;
}

/** Gives the address of what `countOf` counts. @param {Kind} kind @param {string} [wait] */
export const listOf = ({ kind }, wait) => href('resources', '', { kind, wait });
