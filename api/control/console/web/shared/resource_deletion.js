// Deletes resources, and shows a deletion that waits for its delay.

import { send } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { fullName, some } from '../lib/format.js';
import { may } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { note, quote, say, status, time } from '../ui/parts.js';
import { toast } from '../ui/toast.js';
import { WHO_SEES_IT, bodyOf, deletionTime, kindName } from './resources.js';
import { mayEdit } from './tenants.js';

/** @type {Status[]} */
const TEARDOWN = [
  ['kill', 'Its adapters tear it down, together with the resources that it owns.'],
  ['warn', 'A restore brings back the record, but not what they have torn down.'],
];

/** @param {Resource} planned @returns {Status[]} */
const delayedTeardown = (planned) => [
  ['ok', ['It stays active until ', deletionTime(planned), ', and you can cancel until then.']],
  ['kill', 'Its adapters then tear it down, together with the resources that it owns.'],
];

/**
 * A dry run tells the delay, which also depends on other resources.
 * @param {Resource} resource @param {string} etag @param {true} [now]
 */
async function askDelete({ name, kind, tenancy, href: path }, etag, now) {
  /** @type {Resource} */
  const planned = await bodyOf(await send('DELETE', path, { now, dryRun: 'All' }));
  const when = now ? ' now' : '';
  ask({
    title: `Delete ${fullName({ name, tenancy })}${when}?`,
    effects: planned.delete_after ? delayedTeardown(planned) : TEARDOWN,
    reason: WHO_SEES_IT,
    typed: name,
    cancel: now ? 'Keep waiting' : 'Keep it',
    confirm: `Delete the ${kindName(kind)}${when}`,
    danger: true,
    async run({ reason }) {
      const headers = {
        'X-Halo-Reason': encodeURIComponent(reason),
        // Somebody may have cancelled the deletion while the dialog was open.
        ...(now && { 'If-Match': etag }),
      };
      /** @type {Resource} */
      const done = await bodyOf(await send('DELETE', path, { now }, undefined, headers));
      toast(
        done.delete_after
          ? [`${name} will be deleted after `, deletionTime(done), '.']
          : `The deletion of ${name} has begun.`,
      );
    },
  });
}

/** @param {Resource} resource @param {import('./resource_detail.js').Detail} detail */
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
  if (refusal) return say('bad', 'Halo cannot delete it yet.', asked, note(quote(refusal)));
  return say(
    'warn',
    ['It will be deleted after ', deletionTime(resource), '.'],
    asked,
    ' Adapters tear nothing down until then.',
  );
}

/**
 * Only a resource that is being deleted can be forced.
 * @param {Resource} resource @param {import('./resource_detail.js').Detail} detail
 */
export const forceDeleteButton = ({ name, kind, tenancy, href: path }, { etag, waits }) =>
  may('admin') &&
  action(
    'Force-delete…',
    () =>
      ask({
        title: `Force-delete ${fullName({ name, tenancy })}?`,
        effects: [
          ['kill', 'Halo removes it at once, together with all resources that it owns.'],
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
        async run({ reason }) {
          const headers = { 'If-Match': etag };
          await send('POST', `${path}/force-delete`, {}, JSON.stringify({ reason }), headers);
          toast(`${name} is removed.`);
        },
      }),
    { look: 'bad' },
  );
