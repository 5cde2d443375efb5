// Reads the newest version of a resource, and says how it differs from the one that a dialog shows.

import { h } from '../lib/dom.js';
import { differences } from './resource_differences.js';
import { RESOURCE, read } from './resources.js';

/** @param {string} id @param {number} limit @returns {Promise<Revision[]>} The newest is first. */
export const readRevisions = async (id, limit) =>
  /** @type {Items<Revision>} */ (await read(`${RESOURCE}/history`, { id, limit })).items;

/** A removed resource has only its `last` state. @param {string} id */
export async function readNewest(id) {
  const [{ resource, etag }, older] = await readRevisions(id, 2);
  const active = resource?.deleted_time ? undefined : resource;
  return { active, etag, last: resource ?? older?.resource };
}

/** @param {Revision} revision */
function lastDeed({ resource, restored, deletion }) {
  if (!resource) return 'It has been removed';
  if (resource.deleted_time) return 'It has been deleted';
  if (deletion) return `Its deletion has been ${deletion}`;
  return restored ? 'It has been restored' : 'It has been edited';
}

/**
 * Returns the `changed` of a dialog that shows the version `etag`.
 * @param {string} id @param {string} etag @param {Resource} [shown] @returns {Question['changed']}
 */
export const changedSince = (id, etag, shown) => async () => {
  const [newest] = await readRevisions(id, 1);
  if (newest.etag === etag) return null;
  const { actor, resource } = newest;
  return [
    lastDeed(newest),
    actor && newest.deletion !== 'postponed' && [' by ', h('bdi', actor)],
    '.',
    shown && resource && differences(shown, resource),
  ];
};
