// Reverts, restores and undoes. Each dialog shows the answer to a dry run before it asks.

import { currentRoute, href } from '../lib/address.js';
import { UNVERSIONED, send, statusOf } from '../lib/api.js';
import { count, fullName, some } from '../lib/format.js';
import { may } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { link, note } from '../ui/parts.js';
import { toast } from '../ui/toast.js';
import { differences } from './resource_differences.js';
import { pauseStays } from './resource_pause.js';
import { changedSince, readNewest, readRevisions } from './resource_versions.js';
import { RESOURCE, WHO_SEES_IT, bodyOf, kindName } from './resources.js';
import { mayEdit, mayRead } from './tenants.js';
import { deletes, planPages, planTotals, withOwners } from './undo_plan.js';

/** @type {Status} */
const ONLY_THE_RECORD = [
  'warn',
  'Halo restores the record, not what it describes. Adapters may have torn that down, and then ' +
    'build it anew.',
];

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
    { id, seen: etag, dryRun: reason ? undefined : 'All' },
    JSON.stringify(body),
    { 'X-Halo-Reason': encodeURIComponent(reason ?? '') },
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
      pauseStays(current, etag),
    ],
    reason: isSame ? undefined : WHO_SEES_IT,
    cancel: 'Keep it',
    confirm: isSame ? undefined : 'Revert it',
    changed: changedSince(current.id, etag, current),
    async run({ reason }) {
      await revert(reason);
      toast(`${current.name} is reverted.`);
      leavePast(current.id);
    },
  });
}

/**
 * Returns the topmost of the deleted owners that the user may read.
 * @param {Resource} [child] @returns {Promise<Resource | undefined>}
 */
async function deletedOwner(child) {
  const { id, kind } = child?.owner_references ?? {};
  if (!id || !kind || !mayRead({ kind, tenancy: child?.tenancy })) return undefined;
  const { active, last } = await readNewest(id);
  return active ? undefined : ((await deletedOwner(last)) ?? last);
}

/** @param {Resource} child @param {Resource} owner */
const explainOwner = (child, owner) =>
  ask({
    title: `Restore ${fullName(owner)} first`,
    effects: [
      [
        'warn',
        `${child.name} belongs to the ${kindName(owner.kind)} ${owner.name}, which is deleted.`,
      ],
      [
        'ok',
        `If they were deleted together, ${child.name} returns with it. ` +
          `Otherwise, restore ${child.name} afterwards.`,
      ],
    ],
    cancel: 'Close',
    confirm: `Open ${owner.name}`,
    run: async () => location.assign(href('resources', owner.id)),
  });

/** @param {string} id @param {string} etag */
async function askRestore(id, etag) {
  try {
    await previewRestore(id, etag);
  } catch (error) {
    if (statusOf(error) !== 409) throw error;
    const { last } = await readNewest(id);
    const owner = await deletedOwner(last).catch(() => undefined);
    if (!last || !owner) throw error;
    explainOwner(last, owner);
  }
}

/** @param {string} id @param {string} etag */
async function previewRestore(id, etag) {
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
    changed: changedSince(id, etag),
    async run({ reason }) {
      await restore(reason);
      toast(`${name} is restored.`);
      leavePast(id);
    },
  });
}

/** @param {Revision} revision */
const stillWaits = ({ resource, deletion }) =>
  resource?.delete_after && !resource.deleted_time && deletion !== 'scheduled';

/**
 * Cancels the deletion that waits in the version `etag`. An edit or a postponement since then must
 * not make that fail, because the deletion may be due any moment.
 * @param {string} id @param {string} etag @param {string} reason @returns {Promise<Response>}
 */
const cancelDeletion = (id, etag, reason) =>
  change(
    'restore',
    id,
    etag,
    {},
  )(reason).catch(async (error) => {
    if (statusOf(error) !== 412) throw error;
    const revisions = await readRevisions(id, 100);
    const shown = revisions.findIndex((one) => one.etag === etag);
    if (shown < 1 || !revisions.slice(0, shown).every(stillWaits)) throw error;
    return cancelDeletion(id, revisions[0].etag, reason);
  });

/** @param {ResourceDetail} detail */
const askCancelDeletion = ({ id, name, etag }) =>
  ask({
    title: `Cancel the deletion of ${name}?`,
    effects: [['ok', 'It stays as it is. Its adapters have torn nothing down.']],
    reason: WHO_SEES_IT,
    cancel: 'Close',
    confirm: 'Cancel the deletion',
    changed: changedSince(id, etag),
    async run({ reason }) {
      await cancelDeletion(id, etag, reason);
      toast(`${name} will not be deleted.`);
    },
  });

/** @param {Api['UndoPlan']} done */
async function showLeft(done) {
  const left = { ...done, changes: [] };
  ask({
    title: `The undo left ${count(left.conflicts.length, 'resource')} out`,
    effects: [['warn', 'Something has changed since the preview.']],
    // The undo is done, so a failed read must not look like its failure.
    fields: planPages(await withOwners(left).catch(() => left)),
    cancel: 'Close',
  });
}

/** @param {Revision} revision @param {Resource | undefined} current @param {string} etag */
async function askUndo({ actor, tx: since }, current, etag) {
  /** @param {Params} params @param {object} more @returns {Promise<Api['UndoPlan']>} */
  const undo = async (params, more) =>
    bodyOf(await send('POST', 'undo', params, JSON.stringify({ actor, since, ...more })));
  const plan = await withOwners(await undo({ dryRun: 'All' }, {}));
  const { changes, conflicts, until } = plan;
  const deletions = changes.filter(deletes).length;
  ask({
    title: `Undo what ${actor} did from this change on?`,
    effects: [
      !changes.length && ['tick', 'There is nothing to undo.'],
      ...planTotals(plan),
      pauseStays(current, etag),
      changes.some((one) => one.action === 'restore' && !one.deletion) && ONLY_THE_RECORD,
    ],
    fields: planPages(plan),
    reason: changes.length ? WHO_SEES_IT : undefined,
    typed: deletions ? `delete ${deletions}` : undefined,
    cancel: 'Cancel',
    confirm: changes.length ? `Undo ${count(changes.length, 'change')}` : undefined,
    danger: true,
    async run({ reason }) {
      // `until` names the version: a resource that has changed since then becomes a conflict.
      const except = conflicts.map(({ id }) => id);
      const done = await undo({ seen: UNVERSIONED }, { until, reason, except });
      const left = done.conflicts.length;
      toast(
        `Halo took back ${count(done.changes.length, 'change')}` +
          (left ? ` and left ${count(left, 'conflict')}.` : '.'),
      );
      if (done.conflicts.some(({ id }) => !except.includes(id))) await showLeft(done);
    },
  });
}

/** A deleted resource must be restored first. @param {Resource} earlier */
async function askReturn({ id, generation }) {
  const { active, etag } = await readNewest(id);
  return active ? askRevert(active, etag, generation) : askRestore(id, etag);
}

/** @param {Resource} earlier @param {'go'} [look] */
export const revertButton = (earlier, look) =>
  !earlier.deleted_time &&
  action('Revert…', () => askReturn(earlier), { look, of: fullName(earlier) });

/** @param {ResourceDetail} detail */
export const restoreButton = ({ id, etag, last }) =>
  mayEdit(last) && action('Restore…', () => askRestore(id, etag), { look: 'go' });

/** @param {ResourceDetail} detail */
export const cancelDeletionButton = (detail) =>
  mayEdit(detail.last) &&
  action('Cancel deletion…', () => askCancelDeletion(detail), { look: 'go' });

/**
 * @param {Revision} revision
 * @param {ResourceDetail} detail
 */
export function revisionActions(revision, { resource: current, etag, last }) {
  const { resource, removal } = revision;
  const options = /** @type {const} */ ({ look: 'link', of: `transaction ${revision.tx}` });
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
          action('Revert to this…', () => askRevert(current, etag, resource.generation), options),
          ' · ',
        ],
      action('Undo from here…', () => askUndo(revision, current, etag), options),
    )
  );
}
