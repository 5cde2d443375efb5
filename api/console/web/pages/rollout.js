// One rollout: its steps, their gates, and the releases of its rings.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, percent, sentence, share } from '../lib/format.js';
import { effectsPart } from '../shared/effects.js';
import { appliedBy, killOf } from '../shared/experiments.js';
import { freezeButton, loadFreezes } from '../shared/freezes.js';
import { killReason } from '../shared/kills.js';
import { convergence } from '../shared/releases.js';
import { evaluationOf, isApproved, liveGates, rolloutHistory } from '../shared/rollout_state.js';
import { progress, rolloutState, steps } from '../shared/rollouts.js';
import {
  columns,
  digest,
  facts,
  head,
  named,
  note,
  part,
  say,
  soft,
  status,
  time,
  under,
} from '../ui/parts.js';
import { table } from '../ui/table.js';
import {
  approvalsPart,
  approveButton,
  loadApprovals,
  mayApprove,
  needsApproval,
} from './rollout_approval.js';

export const lists = ['killswitch', 'releases', 'fleet', 'rollouts', 'effects', 'freeze'];

/** The controller gives these reasons only if nothing but an approval or a freeze holds a step. */
const HELD_BY_PEOPLE = /^(changes are frozen|the next step waits for|step \S+ waits for approval)/;

/**
 * Says what holds a step whose other gates have passed. That can change between evaluations.
 * @param {Rollout} view @param {Api['RolloutApprovals']} review
 */
function presentHold(view, review) {
  if (needsApproval(view, review) && !isApproved(review)) {
    const advice = mayApprove(review) ? ' Press “Approve the step” to give yours.' : '';
    return `The next step needs an approval.${advice}`;
  }
  return review.freeze.frozen ? 'Its gates have passed, but changes are frozen.' : undefined;
}

/** @param {Rollout} view @param {Api['RolloutApprovals'] | undefined} review */
function verdict(view, review) {
  const live = view.timeline.steps.find((step) => step.live);
  const { action, reason } = evaluationOf(view) ?? {};
  if (!reason) {
    return say(
      'none',
      live ? `Step ${live.name} is not yet evaluated.` : 'It is not yet evaluated.',
      view.state
        ? 'The controller does that in its next round.'
        : [
            'This page shows only the plan. Steps are evaluated if the server runs with ',
            h('code', '--controller'),
            '.',
          ],
    );
  }
  const evaluated = note(
    live ? `Step ${live.name}` : 'It',
    ' was evaluated ',
    time(view.state?.lastAt),
  );
  const isHeld = action === 'hold';
  if (review && (HELD_BY_PEOPLE.test(reason) || ['advance', 'complete'].includes(action ?? ''))) {
    const hold = presentHold(view, review);
    if (hold || isHeld) {
      const released =
        'No approval or freeze holds it now. The controller goes on in its next round.';
      return say('busy', 'Waiting.', hold ?? released, evaluated);
    }
  }
  return isHeld
    ? say('busy', 'Waiting.', sentence(reason), evaluated)
    : say('ok', `It is ready to ${action}.`, sentence(reason), evaluated);
}

/**
 * @param {Rollout} view @param {Api['KillList']} kills
 * @param {Api['RolloutApprovals'] | undefined} review
 */
function notice(view, kills, review) {
  const { timeline, state, stateError } = view;
  if (stateError) {
    return say('bad', 'Its state is damaged.', sentence(stateError), ' The controller skips it.');
  }
  const killed = killOf(kills, timeline.experiment);
  if (state?.halted) {
    return say(
      'bad',
      `Halted for a ${state.halted}.`,
      sentence(state.haltReason ?? ''),
      killed && ' Its experiment is killed.',
    );
  }
  if (killed) return say('kill', 'Its experiment is killed.', killReason(killed));
  return timeline.status === 'active' && verdict(view, review);
}

/** @param {Api['RolloutStep']} step */
function gates({ bake, minSamples, gates: { guardrails = [], scorecard, approval, ...rest } }) {
  const all = [
    bake && `It has run for ${bake}.`,
    minSamples && `Each variant has ${count(minSamples, 'sample')}.`,
    ...guardrails.map(
      (goal) => `${goal.metric} is at most ${percent(goal.maxRegression ?? 0)} worse.`,
    ),
    scorecard && `${scorecard.variant} passes the scorecard ${scorecard.file}.`,
    scorecard?.minPass1 && `Its pass rate there is at least ${percent(scorecard.minPass1)}.`,
    (rest.minCacheReadRatio || scorecard?.nonInferiorityMargin || scorecard?.maxCostOfPassRatio) &&
      'It has a gate that Halo cannot judge, so a person must advance it.',
    approval && 'A person approves.',
  ].filter(Boolean);
  return all.length
    ? h(
        'ul',
        all.map((gate) => h('li', gate)),
      )
    : soft('No gates');
}

/** @param {Rollout} view */
const planPart = ({ rollout, timeline }) =>
  part(
    'Plan',
    null,
    facts({
      Experiment: timeline.experiment && named('experiments', timeline.experiment),
      'Applied by': appliedBy(timeline.axis),
      Release: digest(rollout.change.release),
      Baseline: digest(rollout.baseline.release),
      'Takes at least': timeline.minDuration,
    }),
  );

/** @param {Route} route */
export async function load({ id: name }) {
  const approvals = await loadApprovals(name);
  const [view, kills, releases, { effects }, freezes] = await Promise.all([
    get('rollouts/{name}', { name }),
    get('killswitch'),
    get('releases'),
    get('effects'),
    loadFreezes(),
  ]);
  const review = needsApproval(view, approvals) ? approvals : undefined;
  const { rollout, timeline } = view;
  const rings = new Set(timeline.steps.flatMap((step) => step.ring.split(',')));
  return () => [
    head(
      under('rollouts', 'Rollouts', name),
      status(rolloutState(view), `${progress(view)}. ${sentence(timeline.change)}`),
      approveButton(view, review),
      freezeButton(freezes),
    ),
    notice(view, kills, approvals),
    steps(view),
    liveGates(view, review),
    approvalsPart(review),
    part(
      'All steps',
      null,
      table(
        timeline.steps,
        [
          { title: 'Step', cell: (step) => [step.name, note(step.exposure)] },
          { title: 'Gates to pass', cell: (step) => gates(rollout.steps[step.index]) },
          { title: 'On failure', look: 'word', cell: (step) => step.onFailure },
          { title: 'Earliest start', look: 'num wide', cell: (step) => step.earliestStart },
        ],
        { marks: (step) => ({ 'aria-current': step.live && 'step' }) },
      ),
    ),
    columns(
      part(
        'Rings',
        null,
        table(
          releases.rings.filter(({ ring }) => rings.has(ring)),
          [
            { title: 'Ring', cell: (row) => row.ring },
            { title: 'Release', cell: (row) => digest(row.digest) ?? soft('none') },
            { title: 'Devices up to date', look: 'chart', cell: convergence },
            {
              title: 'Percent',
              look: 'num',
              cell: (row) =>
                row.published && share(row.convergence.onDigest, row.convergence.total),
            },
          ],
        ),
      ),
      planPart(view),
    ),
    effectsPart(effects, 'rollout', name),
    rolloutHistory(view),
  ];
}
