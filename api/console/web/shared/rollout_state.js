// What the controller has recorded of a rollout: the gates of its live step, and its history.

import { capital, duration, sentence } from '../lib/format.js';
import { meter } from '../ui/charts.js';
import { digest, note, part, pullRequest, status, time, timeline } from '../ui/parts.js';
import { table } from '../ui/table.js';
import { guardrailChart, intervalsOf } from './experiments.js';
import { baking } from './rollouts.js';

/** @type {Record<string, Status>} */
const GATE_STATES = {
  pass: ['ok', 'Passes'],
  pending: ['busy', 'Waiting'],
  fail: ['bad', 'Fails'],
};

/** @param {Api['GateResult']} gate @param {Rollout} rollout */
function gateChart({ name, status: word }, rollout) {
  const report = rollout.state?.last?.report;
  const tone = word === 'pass' ? 'done' : 'busy';
  if (name === 'bake') {
    const { whole, left } = baking(rollout);
    const figure = left > 0 ? `${duration(left)} left` : 'done';
    return meter('Minimum time', figure, 1 - left / whole, tone);
  }
  const needed = rollout.timeline.steps.find((step) => step.live)?.minSamples;
  if (name === 'samples' && report && needed) {
    const fewest = Math.min(report.nControl, report.nTreatment);
    return meter('Samples', `${fewest} of ${needed}`, fewest / needed, tone);
  }
  const guardrail = report?.guardrails.find(({ metric }) => name === `guardrail:${metric}`);
  return guardrailChart(guardrail, intervalsOf(report));
}

/**
 * Returns the last evaluation, unless the policy has moved to another step since.
 * @param {Rollout} rollout
 */
export const evaluationOf = ({ timeline: plan, state }) =>
  state?.step === (plan.steps.find((step) => step.live)?.index ?? -1) ? state.last : undefined;

/** @param {Api['RolloutApprovals']} review */
export const isApproved = ({ quorum, approvals }) => quorum?.met ?? approvals.length > 0;

/**
 * Approvals and freezes change between evaluations, so the page shows the present ones.
 * @param {Rollout} rollout @param {Api['RolloutApprovals'] | undefined} review
 */
export function liveGates(rollout, review) {
  const gates = (evaluationOf(rollout)?.gates ?? [])
    .filter(({ name }) => name && name !== 'freeze')
    .map((gate) =>
      gate.name === 'approval' && review
        ? { name: gate.name, status: isApproved(review) ? 'pass' : 'pending' }
        : gate,
    );
  return (
    rollout.timeline.status === 'active' &&
    gates.length > 0 &&
    part(
      `Gates of ${rollout.state?.stepName}`,
      null,
      table(gates, [
        {
          title: 'Gate',
          cell: ({ name = '', detail }) => [
            name.startsWith('guardrail:')
              ? name.replace('guardrail:', '')
              : capital(name === 'bake' ? 'bake time' : name),
            detail && note(sentence(detail)),
          ],
        },
        { title: 'Progress', look: 'chart wide', cell: (gate) => gateChart(gate, rollout) },
        {
          title: 'State',
          look: 'word',
          cell: (gate) => status(...(GATE_STATES[gate.status ?? ''] ?? ['none', 'Unknown'])),
        },
      ]),
    )
  );
}

/** @param {Api['RolloutEvent']} entry @returns {Status} */
function happening({ event, step, detail = '', key = '', reason = '' }) {
  if (event === 'enter') return ['busy', step ? `Entered step ${step}` : 'Left its step'];
  if (event === 'halt') return ['bad', `Halted for a ${detail}: ${reason}`];
  if (event === 'resume') return ['off', `The policy made it ${detail}`];
  const [kind, verdict = '', channel = 'all channels'] = key.split(':');
  if (kind === 'pr') return ['ok', [pullRequest(detail), ` proposes: ${verdict}`]];
  if (kind === 'notify') return ['ok', `Sent to ${channel}: ${verdict.replace('_', ' ')}`];
  return detail && detail !== 'recorded_only'
    ? ['warn', `Did not kill its experiment: ${detail.replaceAll('_', ' ')}`]
    : ['kill', 'Killed its experiment'];
}

/** @param {Rollout} rollout */
export function rolloutHistory({ state }) {
  const shown = state?.history.filter(({ key }) => !key?.startsWith('intent:')) ?? [];
  return (
    shown.length > 0 &&
    part(
      'History',
      'verified by its hash chain',
      timeline(
        shown.toReversed().map((entry) => {
          const [tone, words] = happening(entry);
          return [tone, [words, note(time(entry.at), ', ', digest(entry.hash))]];
        }),
      ),
    )
  );
}
