// Words for experiments, and their table.

import { capital, number, percent, signed, some, sum } from '../lib/format.js';
import { around, band, interval } from '../ui/charts.js';
import { named, status } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @type {Record<string, Status>} */
const RESULTS = {
  continue: ['busy', 'Collecting data'],
  promote: ['ok', 'Better'],
  rollback: ['bad', 'Worse'],
  expired: ['off', 'Ended without a result'],
  pass: ['ok', 'Passes'],
  fail: ['bad', 'Fails'],
  inconclusive: ['busy', 'Inconclusive'],
};

/** Takes a verdict or a guardrail's status. @returns {Status} */
export const resultOf = (word = '') => RESULTS[word] ?? ['none', 'Not evaluated'];

/** @param {Api['KillList']} kills @param {string} name */
export const killOf = (kills, name) => kills.killed.find((one) => one.experiment === name);

/** @typedef {{name: string, status: string}} Named */

/** A kill overrides the status. @param {Named} experiment @param {Api['KillList']} [kills] */
export const stateOf = ({ name, status: word }, kills) =>
  kills && killOf(kills, name) ? 'killed' : word || 'draft';

/** @param {Named} experiment @param {Api['KillList']} [kills] */
export function experimentStatus(experiment, kills) {
  const word = stateOf(experiment, kills);
  if (word === 'killed') return status('kill', 'Killed');
  return status(word === 'running' ? 'busy' : 'off', capital(word));
}

/** Says where a change takes effect. @param {string} [axis] */
export const appliedBy = (axis) =>
  axis && `${axis === 'traffic' ? 'Gateways' : 'Devices'} (axis: ${axis})`;

/** @param {Api['Variant'][]} variants */
export const weightOf = (variants) => sum(variants.map(({ weight }) => weight));

/** @param {Experiment} experiment */
export function audience({ type, variants, rings, sampleRate }) {
  if (type === 'shadow') return `${percent(sampleRate ?? 0)} of ${some(rings)}, mirrored`;
  const treated = weightOf(variants.filter(({ control }) => !control));
  return `${percent(treated && treated / weightOf(variants))} of ${some(rings)}`;
}

/** Returns the results that can share an axis. @param {Api['Verdict'] | undefined} verdict */
export const intervalsOf = (verdict) =>
  (verdict?.guardrails ?? []).filter((one) => one.source && !one.absolute).map((one) => one.result);

/** @param {Api['GuardrailReport'] | undefined} one @param {Interval[]} all */
export function guardrailChart(one, all) {
  if (!one?.source) return undefined;
  const { lower, regression: estimate, upper, status: word } = one.result;
  const [tone] = resultOf(word);
  if (!one.absolute) return interval(one.result, all, tone);
  const label = `${signed(estimate)} from 0, between ${signed(lower)} and ${signed(upper)}`;
  return band(label, tone, around(one.result), { lower, estimate, upper, limit: 0 });
}

/**
 * An active rollout judges its experiment, so that one gets the rollout's latest report.
 * @param {Experiment} experiment @param {Rollout[]} rollouts
 * @returns {Experiment & {rollout?: string}}
 */
export function withRollout(experiment, rollouts) {
  const judge = rollouts.find(
    ({ timeline }) => timeline.status === 'active' && timeline.experiment === experiment.name,
  );
  if (!judge) return experiment;
  return { ...experiment, verdict: judge.state?.last?.report, rollout: judge.rollout.name };
}

/** @param {Experiment[]} rows @param {Api['KillList']} kills @param {Api['Reach']} [reach] */
export function experimentTable(rows, kills, reach) {
  const all = rows.flatMap((row) => intervalsOf(row.verdict));
  /** @param {Experiment} row */
  const closest = (row) =>
    intervalsOf(row.verdict)
      .sort((a, b) => a.maxRegression - a.upper - (b.maxRegression - b.upper))
      .slice(0, 1)
      .map((one) => interval(one, all, resultOf(one.status)[0]));
  return table(
    rows,
    [
      { title: 'Experiment', cell: (row) => named('experiments', row.name) },
      { title: 'State', look: 'word', cell: (row) => experimentStatus(row, kills) },
      { title: 'Audience', look: 'wide', cell: audience },
      reach !== undefined && {
        title: 'Users in treatment',
        look: 'num wide',
        cell: (row) =>
          number(
            stateOf(row, kills) === 'running' ? (reach.experiments[row.name]?.treated ?? 0) : 0,
          ),
      },
      { title: 'Primary metric', look: 'wide', cell: (row) => row.metrics.primary.metric },
      { title: 'Verdict', look: 'word', cell: (row) => status(...resultOf(row.verdict?.verdict)) },
      all.length > 0 && { title: 'Closest guardrail', look: 'chart wide', cell: closest },
    ],
    { keyOf: (row) => row.name },
  );
}
