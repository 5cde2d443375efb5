// Pauses and resumes a resource, and has it run again. Like the commands, it only changes labels.

import { send } from '../lib/api.js';
import { fullName } from '../lib/format.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { toast } from '../ui/toast.js';
import { changedSince } from './resource_versions.js';
import { PAUSED_LABEL, RESOURCE, WHO_SEES_IT, isPaused, kindName } from './resources.js';
import { mayEdit } from './tenants.js';

/**
 * @typedef {object} Relabeling
 * @property {string} title
 * @property {Status[]} effects
 * @property {string} confirm
 * @property {Record<string, string | undefined>} labels One without a value is removed.
 * @property {string} done
 */

/** @param {Resource} resource @param {string} etag @param {Relabeling} relabeling */
const askToRelabel = (resource, etag, { labels, done, ...question }) =>
  ask({
    ...question,
    reason: WHO_SEES_IT,
    cancel: 'Cancel',
    changed: changedSince(resource.id, etag, resource),
    async run({ reason }) {
      const patch = JSON.stringify({ labels: { ...resource.labels, ...labels } });
      const headers = { 'X-Halo-Reason': encodeURIComponent(reason) };
      await send('PATCH', RESOURCE, { id: resource.id, seen: etag }, patch, headers);
      toast(done);
    },
  });

/** @param {Resource} resource @param {string} etag */
const askPause = (resource, etag) =>
  askToRelabel(resource, etag, {
    title: `Pause ${fullName(resource)}?`,
    effects: [
      ['off', 'No runner starts a script for it. A run that has begun goes on to its end.'],
      ['warn', 'Until it is resumed, it is not reconciled and nobody can delete it.'],
    ],
    confirm: `Pause the ${kindName(resource.kind)}`,
    labels: { [PAUSED_LABEL]: 'true' },
    done: `${resource.name} is paused.`,
  });

/** @param {Resource} resource @param {string} etag */
const askResume = (resource, etag) =>
  askToRelabel(resource, etag, {
    title: `Resume ${fullName(resource)}?`,
    effects: [['busy', 'Its scripts run, with all changes that were made during the pause.']],
    confirm: `Resume the ${kindName(resource.kind)}`,
    labels: { [PAUSED_LABEL]: undefined },
    done: `${resource.name} is resumed.`,
  });

/** @param {Resource} resource @param {string} etag */
const askRerun = (resource, etag) =>
  askToRelabel(resource, etag, {
    title: `Run the scripts of ${fullName(resource)} again?`,
    effects: [['busy', 'They run now, without waiting for a retry or a resync.']],
    confirm: 'Run them again',
    // A label's value cannot have a colon.
    labels: { 'halo/rerun': new Date().toISOString().replaceAll(':', '-') },
    done: `${resource.name} will run again.`,
  });

/** @param {Resource} resource @param {string} etag @param {boolean} hasAdapters */
export function pauseButtons(resource, etag, hasAdapters) {
  if (!mayEdit(resource)) return [];
  if (isPaused(resource))
    return [action('Resume…', () => askResume(resource, etag), { look: 'go' })];
  if (!hasAdapters) return [];
  return [
    action('Pause…', () => askPause(resource, etag)),
    action('Run again…', () => askRerun(resource, etag)),
  ];
}
