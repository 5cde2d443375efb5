// Works out which adapters a resource waits for. `pending-resources` does the same, but only for
// the present.

import { conditionOf } from './resources.js';

/** @typedef {Api['AdapterWait']} Wait */

/** With this reason, an adapter says that it waits and has not failed. @param {Condition} [one] */
export const isNotYet = (one) => one?.status === 'False' && one.reason === 'NotYet';

/** @param {Wait | undefined} wait @returns {import('./resources.js').Progress} */
export const progressOf = (wait) => (wait?.notYet ? 'waiting' : (wait?.state ?? 'done'));

/**
 * A resource's conditions cannot tell a failure from work in progress.
 * @param {Resource} resource @param {Api['KindSummary']} kind @returns {Wait[]}
 */
export const waitsInConditions = (resource, kind) =>
  kind.adapters.flatMap(({ name: adapter, condition }) => {
    const last = conditionOf(resource, condition);
    if (last?.observed_generation !== resource.generation)
      return /** @type {Wait[]} */ ([{ adapter, state: last ? 'behind' : 'missing' }]);
    if (last.status === 'True' && !resource.deleted_time) return [];
    return [{ adapter, state: 'working', message: last.message, notYet: isNotYet(last) }];
  });

/** @param {Resource} resource @param {string[]} required @param {AdapterReport[]} reports */
export const waitsInReports = (resource, required, reports) =>
  required.flatMap((adapter) => {
    /** @type {(state: Wait['state'], message?: string, notYet?: boolean) => Wait[]} */
    const wait = (state, message, notYet) => [{ adapter, state, message, notYet }];
    const report = reports.find((one) => one.adapter === adapter);
    if (!report) return wait('missing');
    if (report.observed_generation !== resource.generation) return wait('behind');
    const [goal, health] = [resource.deleted_time ? 'Finalized' : 'Available', 'Health'].map(
      (type) => report.conditions.find((one) => one.type === type),
    );
    if (goal?.status === 'True') return [];
    if (health?.status === 'False' && !isNotYet(health)) return wait('failed', health.message);
    const notYet = [goal, health].find(isNotYet);
    return wait('working', goal?.message || notYet?.message, Boolean(notYet));
  });
