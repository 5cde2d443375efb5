// Reads resources, and says what they wait for.

import { send } from '../lib/api.js';
import { MINUTE, age, duration } from '../lib/format.js';
import { time } from '../ui/parts.js';
import { dateAndClock } from '../ui/time_input.js';

export const RESOURCE = '/api/hyperfleet/v1/resources/{id}';
/** A row of a list needs only these members. */
export const ROW_FIELDS =
  'kind,name,href,tenancy,owner_references,generation,updated_time,status.conditions,' +
  'labels,deleted_time,delete_after,delete_refusal';
export const WHO_SEES_IT = 'The history and the audit show it';

/** @typedef {Api['AdapterWait']['state'] | 'waiting' | 'done'} Progress */

/** @type {Record<Progress, [State, string]>} */
export const PROGRESS = {
  done: ['tick', 'done'],
  working: ['busy', 'in progress'],
  waiting: ['busy', 'waiting'],
  behind: ['busy', 'at an older generation'],
  missing: ['none', 'no report'],
  failed: ['bad', 'failed'],
};

/**
 * Keeps the digits of an integer that is too large for a JavaScript number.
 * @param {string} _key @param {unknown} value @param {{source: string}} [context]
 */
const exactly = (_key, value, context) =>
  Number.isInteger(value) && !Number.isSafeInteger(value) && context && JSON.rawJSON
    ? JSON.rawJSON(context.source)
    : value;

/** @param {unknown} value @returns {value is Record<string, unknown>} */
export const isObject = (value) =>
  Boolean(value) && typeof value === 'object' && !Array.isArray(value) && !JSON.isRawJSON?.(value);

/** @param {string} text */
export const parseExactly = (text) => JSON.parse(text, exactly);

/** @template Body @param {Response} response @returns {Promise<Body>} */
export const bodyOf = async (response) => parseExactly(await response.text());

/** @template Body @param {string} path @param {Params} [params] @returns {Promise<Body>} */
export const read = async (path, params) => bodyOf(await send('GET', path, params));

/** @param {Api['PendingResource']} pending */
export const resourceOf = ({ resource }) =>
  /** @type {Resource} */ (/** @type {unknown} */ (resource));

/** Turns `NodePool` into `node pool`. @param {string} kind */
export const kindName = (kind) => kind.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase();

/** @param {Api['KindSummary']} kind */
export const pluralName = ({ kind, plural }) =>
  plural.startsWith(kind.toLowerCase()) ? kindName(kind) + plural.slice(kind.length) : plural;

/** @param {Resource} resource @param {string} type */
export const conditionOf = (resource, type) =>
  resource.status?.conditions?.find((condition) => condition.type === type);

/** As in `halo get`, a deletion that has begun comes first. @param {Resource} resource */
export const isPaused = ({ labels, deleted_time: deleted }) =>
  !deleted && labels?.['halo/paused'] === 'true';

/** @param {Resource} resource */
export const deletionTime = (resource) => time(resource.delete_after, dateAndClock);

/** @param {Resource} resource @param {Api['AdapterWait'][]} waits @returns {Status} */
export function resourceState(resource, waits, isPast = false) {
  const reconciled = conditionOf(resource, 'Reconciled');
  if (isPaused(resource)) return ['off', 'Paused'];
  const failed = waits.find(({ state }) => state === 'failed');
  if (failed && resource.deleted_time) return ['bad', `Deletion failed in ${failed.adapter}`];
  if (failed) return ['bad', 'Failed'];
  if (resource.deleted_time) return ['off', 'Deleting'];
  if (!waits.length) return ['ok', reconciled?.status === 'True' ? 'Reconciled' : 'Active'];
  const waited = age(reconciled?.last_transition_time ?? resource.updated_time);
  const word = waits.some(({ notYet }) => notYet) ? 'Not ready' : 'Pending';
  return ['busy', isPast || waited < MINUTE ? word : `${word} for ${duration(waited)}`];
}
