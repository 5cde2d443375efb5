// Reverts, restores and undoes. Each dialog shows the answer to a dry run before it asks.

import { currentRoute, href } from '../lib/address.js';
import { send } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, fullName, some } from '../lib/format.js';
import { may, state } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { link, note } from '../ui/parts.js';
import { toast, toastFailure } from '../ui/toast.js';
import { differences } from './resource_differences.js';
import { RESOURCE, WHO_SEES_IT, bodyOf, kindName, read } from './resources.js';
import { mayEdit } from './tenants.js';

const CHANGES_SHOWN = 20;
/** @type {Status} */
const ONLY_THE_RECORD = [
  'warn',
  'Halo restores the record, not what it describes. Adapters may have torn that down, and then ' +
    'build it anew.',
];
const VERBS = { revert: 'is reverted', restore: 'is restored', delete: 'is deleted' };

/**
 * Returns a function that sends the request for the version with `etag`. Without a reason, that
 * is a dry run.
 * @param {'revert' | 'restore'} verb @param {string} id @param {string} etag
 * @param {object} body @returns {(reason?: string) => Promise<Response>}
 */
const change = (verb, id, etag, body) => (reason) =>
  send(
    'POST',
    `${RESOURCE}/${verb}`,
    { id, dryRun: reason ? undefined : 'All' },
    JSON.stringify(body),
    { 'If-Match': etag, 'X-Halo-Reason': encodeURIComponent(reason ?? '') },
  );

/** A page of the past would not show the result. @param {string} id */
function leavePast(id) {
  if (currentRoute().query.as_of) location.hash = href('resources', id);
}

/** @param {Resource} current @param {string} etag @param {number} generation */
async function askRevert(current, etag, generation) {
  const revert = change('revert', current.id, etag, { generation });
  /** @type {Resource} */
  const planned = await bodyOf(await revert());
  const isSame = planned.generation === current.generation;
  ask({
    title: `Revert ${fullName(current)} to generation ${generation}?`,
    effects: [
      isSame
        ? ['tick', 'Its spec, labels and references already are as they were then.']
        : ['busy', [`It gets generation ${planned.generation}:`, differences(current, planned)]],
    ],
    reason: isSame ? undefined : WHO_SEES_IT,
    cancel: 'Keep it',
    confirm: isSame ? undefined : 'Revert it',
    async run({ reason }) {
      await revert(reason);
      toast(`${current.name} is reverted.`);
      leavePast(current.id);
    },
  });
}

/** @param {string} id @param {string} etag */
async function askRestore(id, etag) {
  const restore = change('restore', id, etag, {});
  /** @type {Resource & {restored_with: {items: Resource[], total: number}}} */
  const { name, tenancy, kind, generation, restored_with: below } = await bodyOf(await restore());
  const names = below.items.slice(0, 8).map((child) => child.name);
  ask({
    title: `Restore ${fullName({ name, tenancy })}?`,
    effects: [
      ['ok', `It is active again, with its id and generation ${generation}.`],
      below.total > 0 && [
        'ok',
        `With it ${below.total > 1 ? 'return' : 'returns'} ${count(below.total, 'resource')}: ` +
          `${some(names)}${below.total > names.length ? ' and more' : ''}.`,
      ],
      ONLY_THE_RECORD,
    ],
    reason: WHO_SEES_IT,
    cancel: 'Cancel',
    confirm: `Restore the ${kindName(kind)}`,
    async run({ reason }) {
      await restore(reason);
      toast(`${name} is restored.`);
      leavePast(id);
    },
  });
}

/** @param {import('./resource_detail.js').Detail} detail */
const askCancelDeletion = ({ id, name }) =>
  ask({
    title: `Cancel the deletion of ${name}?`,
    effects: [['ok', 'It stays as it is. Its adapters have torn nothing down.']],
    reason: WHO_SEES_IT,
    cancel: 'Close',
    confirm: 'Cancel the deletion',
    async run({ reason }) {
      // It names no version, so that another change cannot make the cancellation fail.
      const headers = { 'X-Halo-Reason': encodeURIComponent(reason) };
      await send('POST', `${RESOURCE}/restore`, { id }, '{}', headers);
      /** @type {Items<Revision>} */
      const { items } = await read(`${RESOURCE}/history`, { id, limit: 1 });
      toast(
        items[0].restored
          ? `${name} is restored, but its adapters may have torn it down meanwhile.`
          : `${name} will not be deleted.`,
      );
    },
  });

/** @param {Api['UndoChange']} step */
function outcome({ action: verb, deletion }) {
  if (!deletion) return VERBS[verb];
  const fate = deletion === 'scheduled' ? 'will be deleted after its delay' : 'will not be deleted';
  return verb === 'revert' ? `is reverted, and ${fate}` : fate;
}

/** @param {Api['UndoChange']} step @returns {Status} */
function plannedChange(step) {
  const states = /** @type {Resource[]} */ (/** @type {unknown} */ ([step.from, step.to]));
  return [
    step.action === 'delete' ? 'kill' : 'ok',
    [
      `The ${kindName(step.kind)} ${fullName(step)} ${outcome(step)}.`,
      step.from && differences(states[0], states[1]),
    ],
  ];
}

/** @param {Api['UndoConflict']} conflict @returns {Status} */
const plannedConflict = ({ kind, name, tenancy, why }) => [
  'warn',
  `The ${kindName(kind)} ${fullName({ name, tenancy })} stays: ${why}.`,
];

/**
 * @template Item
 * @param {Item[]} items @param {(item: Item) => Status} show @param {string} noun
 */
const firstOf = (items, show, noun) => [
  ...items.slice(0, CHANGES_SHOWN).map(show),
  items.length > CHANGES_SHOWN &&
    /** @type {Status} */ (['none', count(items.length - CHANGES_SHOWN, `more ${noun}`)]),
];

/** @param {Revision} revision */
async function askUndo({ actor, tx: since }) {
  /** @param {Params} params @param {object} more @returns {Promise<Api['UndoPlan']>} */
  const undo = async (params, more) =>
    bodyOf(await send('POST', 'undo', params, JSON.stringify({ actor, since, ...more })));
  const { changes, conflicts, until } = await undo({ dryRun: 'All' }, {});
  ask({
    title: `Undo what ${actor} did from this change on?`,
    effects: [
      !changes.length && ['tick', 'There is nothing to undo.'],
      ...firstOf(changes, plannedChange, 'change'),
      ...firstOf(conflicts, plannedConflict, 'conflict'),
      changes.some((one) => one.action === 'restore' && !one.deletion) && ONLY_THE_RECORD,
    ],
    reason: changes.length ? WHO_SEES_IT : undefined,
    cancel: 'Cancel',
    confirm: changes.length ? `Undo ${count(changes.length, 'change')}` : undefined,
    danger: true,
    async run({ reason }) {
      const done = await undo({}, { until, reason, except: conflicts.map(({ id }) => id) });
      const left = done.conflicts.length;
      toast(
        `Halo took back ${count(done.changes.length, 'change')}` +
          (left ? ` and left ${count(left, 'conflict')}.` : '.'),
      );
    },
  });
}

/** A deleted resource must be restored first. @param {Resource} earlier */
async function askReturn({ id, generation }) {
  /** @type {Items<Revision>} */
  const { items } = await read(`${RESOURCE}/history`, { id, limit: 1 });
  const [{ resource, etag }] = items;
  return resource && !resource.deleted_time
    ? askRevert(resource, etag, generation)
    : askRestore(id, etag);
}

/** @param {Resource} earlier @param {'go'} [look] */
export const revertButton = (earlier, look) =>
  !earlier.deleted_time &&
  action('Revert…', () => askReturn(earlier), { look, of: fullName(earlier) });

/** @param {import('./resource_detail.js').Detail} detail */
export const restoreButton = ({ id, etag, last }) =>
  mayEdit(last) && action('Restore…', () => askRestore(id, etag), { look: 'go' });

/** @param {import('./resource_detail.js').Detail} detail */
export const cancelDeletionButton = (detail) =>
  mayEdit(detail.last) &&
  action('Cancel deletion…', () => askCancelDeletion(detail), { look: 'go' });

/**
 * @param {Revision} revision
 * @param {import('./resource_detail.js').Detail} detail
 */
export function revisionActions(revision, { resource: current, etag, last }) {
  const { resource, removal } = revision;
  /** @param {string} label @param {() => Promise<void>} open */
  const button = (label, open) =>
    h(
      'button.link',
      { onclick: () => open().catch(toastFailure), disabled: state.connection === 'lost' },
      label,
    );
  const isEarlier = current && resource && resource.generation < current.generation;
  return (
    mayEdit(last) &&
    removal?.cause !== 'finalized' &&
    revision.deletion !== 'postponed' &&
    note(
      resource &&
        may('admin') && [
          link(href('resources', resource.id, { as_of: revision.tx }), 'View this state'),
          ' · ',
        ],
      isEarlier &&
        !current.deleted_time &&
        !resource.deleted_time && [
          button('Revert to this…', () => askRevert(current, etag, resource.generation)),
          ' · ',
        ],
      button('Undo from here…', () => askUndo(revision)),
    )
  );
}
