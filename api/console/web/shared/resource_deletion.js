// Deletes resources, and shows a deletion that waits for its delay.

import { ApiError, send } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, fullName, some } from '../lib/format.js';
import { may } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { note, quote, say, status, time, withCommands } from '../ui/parts.js';
import { toast } from '../ui/toast.js';
import { readChildren } from './resource_children.js';
import { changedSince } from './resource_versions.js';
import { WHO_SEES_IT, bodyOf, deletionTime, isPaused, kindName } from './resources.js';
import { mayEdit } from './tenants.js';

/** @param {string[]} children @returns {Status[]} */
const childEffects = (children) => children.map((text) => ['kill', text]);

/** @param {Resource} planned @param {string[]} children @returns {Status[]} */
const teardown = (planned, children) =>
  planned.delete_after
    ? [
        [
          'ok',
          ['It stays active until ', deletionTime(planned), ', and you can cancel until then.'],
        ],
        ['kill', 'Its adapters then tear it down, together with the resources that it owns.'],
        ...childEffects(children),
      ]
    : [
        ['kill', 'Its adapters tear it down, together with the resources that it owns.'],
        ...childEffects(children),
        ['warn', 'A restore brings back the record, but not what adapters have torn down.'],
      ];

/**
 * A dry run tells the delay, which also depends on other resources, and counts the children that
 * the user may not read.
 * @param {Resource} resource @param {true} [now]
 */
async function planDeletion(resource, now) {
  const response = await send('DELETE', resource.href, { now, dryRun: 'All' });
  /** @type {Resource} */
  const planned = await bodyOf(response);
  const children = await readChildren(resource);
  const hidden = Number(response.headers.get('X-Halo-Hidden-Children'));
  if (hidden) {
    const verb = hidden === 1 ? 'goes' : 'go';
    children.push(`With it ${verb} ${count(hidden, 'resource')} that you may not read.`);
  }
  return { planned, children };
}

/**
 * A resource's version does not cover its children, so a deletion reads them again.
 * @param {Resource} resource @param {string[]} shown @param {true} [atOnce]
 */
async function checkChildren(resource, shown, atOnce) {
  const now = (await planDeletion(resource, atOnce)).children.join(' ');
  if (now === shown.join(' ')) return;
  throw new ApiError(now || 'It owns nothing any more', new Response(null, { status: 412 }));
}

/** @param {Resource} resource */
const explainPause = (resource) =>
  ask({
    title: `Resume ${fullName(resource)} first`,
    effects: [['warn', 'It is paused, and Halo does not delete a paused resource.']],
    cancel: 'Close',
  });

/** @param {Resource} resource @param {string} etag @param {true} [now] */
async function askDelete(resource, etag, now) {
  if (isPaused(resource)) return explainPause(resource);
  const { id, name, kind, tenancy, href: path } = resource;
  const { planned, children } = await planDeletion(resource, now);
  const when = now ? ' now' : '';
  return ask({
    title: `Delete ${fullName({ name, tenancy })}${when}?`,
    effects: teardown(planned, children),
    reason: WHO_SEES_IT,
    typed: name,
    cancel: now ? 'Keep waiting' : 'Keep it',
    confirm: `Delete the ${kindName(kind)}${when}`,
    danger: true,
    changed: changedSince(id, etag, resource),
    async run({ reason }) {
      await checkChildren(resource, children, now);
      const headers = { 'X-Halo-Reason': encodeURIComponent(reason) };
      /** @type {Resource} */
      const done = await bodyOf(
        await send('DELETE', path, { now, seen: etag }, undefined, headers),
      );
      toast(
        done.delete_after
          ? [`${name} will be deleted after `, deletionTime(done), '.']
          : `The deletion of ${name} has begun.`,
      );
    },
  });
}

/** @param {Resource} resource @param {ResourceDetail} detail */
export const deleteButtons = (resource, { etag }) => [
  mayEdit(resource) &&
    (!resource.delete_after || resource.delete_refusal) &&
    action('Delete…', () => askDelete(resource, etag), { look: 'bad' }),
  may('admin') &&
    resource.delete_after &&
    action('Delete now…', () => askDelete(resource, etag, true), { look: 'bad' }),
];

/** @param {Resource} row */
export const deletionNote = ({ delete_after: after, delete_refusal: refusal }) =>
  after &&
  h(
    'div',
    refusal ? status('bad', 'Deletion refused') : status('warn', 'Deletion due ', time(after)),
  );

/** @param {Resource} resource */
export function deletionNotice(resource) {
  const { delete_after: after, delete_requested_by: by, delete_refusal: refusal } = resource;
  if (!after) return null;
  const asked = [h('bdi', by), ' asked to delete it.'];
  if (refusal)
    return say('bad', 'Halo cannot delete it yet.', asked, note(quote(withCommands(refusal))));
  return say(
    'warn',
    ['It will be deleted after ', deletionTime(resource), '.'],
    asked,
    ' Adapters tear nothing down until then.',
  );
}

/** @param {Resource} resource @param {ResourceDetail} detail */
async function askForceDelete(resource, { etag, waits }) {
  const { id, name, kind, href: path } = resource;
  const children = await readChildren(resource);
  ask({
    title: `Force-delete ${fullName(resource)}?`,
    effects: [
      ['kill', 'Halo removes it at once, together with all resources that it owns.'],
      ...childEffects(children),
      waits.length > 0 && [
        'warn',
        `Halo stops waiting for ${some(waits.map(({ adapter }) => adapter))}.`,
      ],
      ['warn', 'What adapters have not torn down keeps running, and you must remove it.'],
    ],
    reason: WHO_SEES_IT,
    typed: name,
    cancel: 'Keep waiting',
    confirm: `Force-delete the ${kindName(kind)}`,
    danger: true,
    changed: changedSince(id, etag),
    async run({ reason }) {
      await send('POST', `${path}/force-delete`, { seen: etag }, JSON.stringify({ reason }));
      toast(`${name} is removed.`);
    },
  });
}

/**
 * Only a resource that is being deleted can be forced.
 * @param {Resource} resource @param {ResourceDetail} detail
 */
export const forceDeleteButton = (resource, detail) =>
  may('admin') && action('Force-delete…', () => askForceDelete(resource, detail), { look: 'bad' });
