// Creates, deletes and force-deletes resources.

import { href } from '../lib/address.js';
import { send } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { some } from '../lib/format.js';
import { may } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { field, link } from '../ui/parts.js';
import { toast } from '../ui/toast.js';
import { WHO_SEES_IT, kindName } from './resources.js';

/** @param {string} kind @param {string} path */
const askCreate = (kind, path) =>
  ask({
    title: `Create ${kindName(kind)}`,
    fields: () => [
      field(
        'Name',
        h('input', { name: 'name', required: true, autocomplete: 'off' }),
        'Lower-case letters, digits and hyphens',
      ),
      field('Spec', h('textarea', { name: 'spec', spellcheck: 'false' }, '{}'), 'A JSON object'),
    ],
    cancel: 'Cancel',
    confirm: `Create the ${kindName(kind)}`,
    async run({ name, spec }) {
      // The spec is checked here but sent as typed, because parsing would round its numbers.
      JSON.parse(spec);
      const body = `{"kind":${JSON.stringify(kind)},"name":${JSON.stringify(name)},"spec":${spec}}`;
      const { id } = await (await send('POST', path, {}, body)).json();
      toast([link(href('resources', id), name), ' is created.']);
    },
  });

/** @param {Api['KindSummary']} kind @param {Resource} [owner] */
export const createButton = ({ kind, path, plural }, owner) =>
  may('admin') &&
  action(
    `Create ${kindName(kind)}…`,
    () => askCreate(kind, owner ? `${owner.href}/${plural}` : path),
    { look: owner ? undefined : 'go' },
  );

/** @param {Resource} resource */
export const deleteButton = ({ name, kind, href: path }) =>
  may('admin') &&
  action(
    'Delete…',
    () =>
      ask({
        title: `Delete ${name}?`,
        effects: [
          ['kill', 'Its adapters tear it down, together with the resources that it owns.'],
          ['warn', 'A restore brings back the record, but not what they have torn down.'],
        ],
        reason: WHO_SEES_IT,
        typed: name,
        cancel: 'Keep it',
        confirm: `Delete the ${kindName(kind)}`,
        danger: true,
        async run({ reason }) {
          const headers = { 'X-Halo-Reason': encodeURIComponent(reason) };
          await send('DELETE', path, {}, undefined, headers);
          toast(`The deletion of ${name} has begun.`);
        },
      }),
    { look: 'bad' },
  );

/**
 * Only a resource that is being deleted can be forced.
 * @param {Resource} resource @param {import('./resource_detail.js').Detail} detail
 */
export const forceDeleteButton = ({ name, kind, href: path }, { position, waits }) =>
  may('admin') &&
  action(
    'Force-delete…',
    () =>
      ask({
        title: `Force-delete ${name}?`,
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
          const headers = { 'If-Match': `"${position}-0"` };
          await send('POST', `${path}/force-delete`, {}, JSON.stringify({ reason }), headers);
          toast(`${name} is removed.`);
        },
      }),
    { look: 'bad' },
  );
