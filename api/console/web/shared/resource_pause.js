// Pauses and resumes a resource, and has it run again.

import { send } from '../lib/api.js';
import { find, h } from '../lib/dom.js';
import { fullName } from '../lib/format.js';
import { refresh } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { toast } from '../ui/toast.js';
import { changedSince } from './resource_versions.js';
import { RESOURCE, WHO_SEES_IT, isPaused, kindName, read } from './resources.js';
import { mayEdit } from './tenants.js';

/**
 * @typedef {object} RunControl
 * @property {string} title
 * @property {Status[]} effects
 * @property {string} confirm
 * @property {[method: string, path: string, body?: object]} request
 * @property {string} done
 */

let nextLook = 0;

/**
 * Returns the adapters whose scripts may still run in spite of a pause. No live change tells of a
 * runner's confirmation, so the page loads again while there are any.
 * @param {Resource | undefined} resource
 */
export async function loadAwaited(resource) {
  if (!resource || !isPaused(resource)) return [];
  /** @type {{awaited_adapters: string[]}} */
  const { awaited_adapters: awaited } = await read(`${RESOURCE}/pause`, { id: resource.id });
  clearTimeout(nextLook);
  if (awaited.length) nextLook = setTimeout(refresh, 2000);
  return awaited;
}

/** @param {Resource} resource @param {string} etag @param {RunControl} control */
const askToControl = (resource, etag, { request: [method, path, body], done, ...question }) =>
  ask({
    ...question,
    reason: WHO_SEES_IT,
    cancel: 'Cancel',
    changed: changedSince(resource.id, etag, resource),
    async run({ reason }) {
      const headers = { 'X-Halo-Reason': encodeURIComponent(reason) };
      await send(method, path, { id: resource.id, seen: etag }, JSON.stringify(body), headers);
      toast(done);
    },
  });

/** @param {Resource} resource @param {string} etag */
const askPause = (resource, etag) =>
  askToControl(resource, etag, {
    title: `Pause ${fullName(resource)}?`,
    effects: [
      ['off', 'No runner starts a script for it. A run that has begun goes on to its end.'],
      ['warn', 'Until it is resumed, its changes wait and nobody can delete it.'],
    ],
    confirm: `Pause the ${kindName(resource.kind)}`,
    request: ['POST', `${RESOURCE}/pause`],
    done: `The pause of ${resource.name} is set.`,
  });

/** @param {Resource} resource @param {string} etag */
const askResume = (resource, etag) =>
  askToControl(resource, etag, {
    title: `Resume ${fullName(resource)}?`,
    effects: [['busy', 'Its scripts run, with all changes that were made during the pause.']],
    confirm: `Resume the ${kindName(resource.kind)}`,
    request: ['POST', `${RESOURCE}/resume`],
    done: `${resource.name} is resumed.`,
  });

/** @param {Resource} resource @param {string} etag */
function askRerun(resource, etag) {
  // A label's value cannot have a colon.
  const now = new Date().toISOString().replaceAll(':', '-');
  askToControl(resource, etag, {
    title: `Run the scripts of ${fullName(resource)} again?`,
    effects: [['busy', 'They run now, without waiting for a retry or a resync.']],
    confirm: 'Run them again',
    request: ['PATCH', RESOURCE, { labels: { ...resource.labels, 'halo/rerun': now } }],
    done: `${resource.name} will run again.`,
  });
}

/**
 * Returns the line with which the dialog of a revert or an undo offers to resume instead.
 * @param {Resource | undefined} resource @param {string} etag @returns {Status | false}
 */
export function pauseStays(resource, etag) {
  if (!resource || !isPaused(resource)) return false;
  // The dialog would focus this button, and a space in the reason would then press it.
  queueMicrotask(() => find('dialog[open] :is(.changes, textarea, .acts button)')?.focus());
  const onclick = () => {
    /** @type {HTMLDialogElement} */ (find('dialog[open]')).close();
    askResume(resource, etag);
  };
  return [
    'off',
    [
      `${resource.name} stays paused, because only a resume ends a pause. `,
      h('button.link', { type: 'button', onclick }, 'Resume…'),
    ],
  ];
}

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
