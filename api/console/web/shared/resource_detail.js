// One resource with its history, for its own page and for the preview beside the list.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { fullName, lastLine, some } from '../lib/format.js';
import { may } from '../lib/state.js';
import { loadPaged, paged } from '../ui/paging.js';
import { facts, named, note, quote, status, time, timeline, withCommands } from '../ui/parts.js';
import { differences } from './resource_differences.js';
import { ownerLinks } from './resource_owners.js';
import { loadAwaited } from './resource_pause.js';
import { revisionActions } from './resource_undo.js';
import { RESOURCE, conditionOf, deletionTime, isPaused, read, resourceState } from './resources.js';
import { maskAt, maskOf, maskedText } from './secrets.js';
import { tenantOf } from './tenants.js';

const DEEDS = { create: 'Created', patch: 'Changed', delete: 'Deleted', remove: 'Removed' };

/** @param {string} id @returns {Promise<ResourceDetail>} */
export async function loadResource(id) {
  /** @type {Revision | undefined} */
  let newest;
  const revisions = await loadPaged(
    'history',
    async (limit, cursor) => {
      /** @type {Items<Revision>} */
      const page = await read(`${RESOURCE}/history`, { id, limit: Math.min(limit, 100), cursor });
      newest ??= page.items[0];
      // The last entry of a page differs from the first of the next.
      /** @type {Items<Revision>} */
      const after = page.next
        ? await read(`${RESOURCE}/history`, { id, limit: 1, cursor: page.next })
        : { items: [] };
      const all = [...page.items, ...after.items];
      const rows = page.items.map((one, i) => ({ ...one, older: all[i + 1]?.resource }));
      return { rows, next: page.next };
    },
    (row) => String(row.position),
    20,
  );
  /** @type {[Resource | undefined, Api['PendingResourceList']]} */
  const [resource, pending] = await Promise.all([
    // An older removal was restored.
    newest?.removal ? undefined : read(RESOURCE, { id }),
    get('pending-resources', { search: `id = ${JSON.stringify(id)}` }),
  ]);
  const last = resource ?? revisions.rows.find((row) => row.resource)?.resource;
  const name = last ? fullName(last) : id;
  const etag = newest?.etag ?? '';
  const waits = pending.items[0]?.waitsFor ?? [];
  return { id, name, resource, last, revisions, etag, waits, awaited: await loadAwaited(resource) };
}

/** @param {Pick<ResourceDetail, 'resource' | 'waits' | 'awaited'>} detail */
export function standing({ resource, waits, awaited }, isPast = false) {
  if (!resource) return status('off', 'Removed');
  const [state, word] = resourceState(resource, waits, isPast);
  if (awaited?.length)
    return status('busy', `Pausing. A script of ${some(awaited)} may still run.`);
  if (isPaused(resource)) return status(state, `${word}. No runner starts a script for it.`);
  const failed = waits.find((wait) => wait.state === 'failed');
  if (failed) {
    const what = resource.deleted_time ? word : `Failed in ${failed.adapter}`;
    return status(state, `${what}. `, quote(lastLine(failed.message)));
  }
  const adapters = some(waits.map(({ adapter }) => adapter));
  const notYet = waits.find((wait) => wait.notYet);
  if (notYet) {
    const verb = resource.deleted_time ? 'Deleting, waiting' : 'Waiting';
    return status(state, `${verb} for ${adapters}. `, quote(lastLine(notYet.message)));
  }
  return status(state, word, adapters && `, waiting for ${adapters}`);
}

/** @param {Resource} resource @param {Owners} owners @param {string} [point] It shows the past. */
export function resourceFacts(resource, owners, point) {
  const { kind, generation, labels = {} } = resource;
  const last = conditionOf(resource, 'LastKnownReconciled');
  const pairs = Object.entries(labels).map(([key, value], i) => [
    `${i ? ', ' : ''}${key}=`,
    maskedText(value, maskAt(maskOf(resource, 'labels'), key)),
  ]);
  return facts({
    Kind: kind,
    Tenant: tenantOf(resource),
    Generation: generation,
    'Last reconciled': last?.status === 'True' && `at generation ${last.observed_generation}`,
    Owner: ownerLinks(resource, owners, point),
    Labels: pairs.length > 0 && pairs,
    Created: [time(resource.created_time), ` by ${resource.created_by}`],
    Id: h('code', resource.id),
  });
}

/** @param {Revision & {older?: Resource}} revision */
function deed({ action, restored, removal, reverted_to: generation, deletion, resource, older }) {
  if (deletion) return resource?.delete_refusal ? 'Deletion refused' : `Deletion ${deletion}`;
  if (generation) return `Reverted to generation ${generation}`;
  if (action === 'patch' && older && resource && isPaused(older) !== isPaused(resource))
    return isPaused(resource) ? 'Paused' : 'Resumed';
  if (removal?.cause === 'forced') return 'Force-deleted';
  return restored ? 'Restored' : DEEDS[action];
}

/** @param {Resource} resource */
const deletionOutlook = (resource) =>
  h('div', quote(withCommands(resource.delete_refusal)) || ['Due after ', deletionTime(resource)]);

/** A pause keeps the generation, and so does a deletion's delay. @param {Resource} one */
const versionOf = (one) =>
  [one.generation, one.updated_time, one.delete_after, one.delete_refusal].join();

/**
 * @param {ResourceDetail} detail
 * @param {Resource} [shown] The state that a page of the past shows.
 */
export const resourceHistory = (detail, shown) =>
  paged(
    detail.revisions,
    timeline(
      detail.revisions.rows.map((revision) => {
        const { action, actor, time: at, resource, older, reason, tx } = revision;
        const isScheduled = revision.deletion && resource?.delete_after;
        const mark = action === 'create' || action === 'patch' ? 'tick' : 'off';
        return [
          isScheduled ? 'warn' : mark,
          [
            resource && shown && versionOf(resource) === versionOf(shown) && h('b', 'Shown here: '),
            deed(revision),
            actor && revision.deletion !== 'postponed' && ` by ${actor} `,
            quote(reason ?? revision.removal?.reason),
            isScheduled && deletionOutlook(resource),
            older && resource && differences(older, resource),
            note(
              resource && `Generation ${resource.generation}, `,
              time(at),
              may('admin') && [', ', named('transactions', String(tx), `transaction ${tx}`)],
            ),
            revisionActions(revision, detail),
          ],
        ];
      }),
    ),
    'Show older',
  );
