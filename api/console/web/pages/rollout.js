// One rollout: its steps, their gates, and the releases of its rings.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, percent, sentence, share } from '../lib/format.js';
import { killOf } from '../shared/experiments.js';
import { killReason } from '../shared/kills.js';
import { convergence } from '../shared/releases.js';
import { progress, rolloutState, steps } from '../shared/rollouts.js';
import {
  columns,
  digest,
  facts,
  head,
  named,
  note,
  part,
  quote,
  say,
  soft,
  status,
  under,
} from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['killswitch', 'releases', 'fleet'];

/** @param {Rollout} rollout @param {Api['KillList']} kills */
function notice({ timeline, state, stateError }, kills) {
  const killed = killOf(kills, timeline.experiment);
  if (killed) return say('kill', 'Its experiment is killed.', killReason(killed));
  if (stateError) return say('bad', 'Its state cannot be read.', sentence(stateError));
  if (state?.halted) return say('bad', `It halted for a ${state.halted}.`, quote(state.haltReason));
  return (
    !state &&
    say(
      'none',
      'Not measured.',
      'The server has no values for the gates and does not time the baking. This is the plan.',
    )
  );
}

/** @param {Api['RolloutStep']} step */
function gates({ bake, minSamples, gates: { guardrails = [], scorecard, approval } }) {
  const all = [
    bake && `It has baked for ${bake}.`,
    minSamples && `Each variant has ${count(minSamples, 'sample')}.`,
    ...guardrails.map(
      (goal) => `${goal.metric} is at most ${percent(goal.maxRegression ?? 0)} worse.`,
    ),
    scorecard && `${scorecard.variant} passes the scorecard ${scorecard.file}.`,
    scorecard?.minPass1 && `Its pass rate there is at least ${percent(scorecard.minPass1)}.`,
    approval && 'A person approves.',
  ].filter(Boolean);
  return all.length
    ? h(
        'ul',
        all.map((gate) => h('li', gate)),
      )
    : soft('No gates');
}

/** @param {Route} route */
export async function load({ id: name }) {
  const [view, kills, releases] = await Promise.all([
    get('rollouts/{name}', { name }),
    get('killswitch'),
    get('releases'),
  ]);
  const { rollout, timeline } = view;
  const rings = new Set(timeline.steps.flatMap((step) => step.ring.split(',')));
  return () => [
    head(
      under('rollouts', 'Rollouts', name),
      status(rolloutState(view), `${progress(view)}. ${sentence(timeline.change)}`),
    ),
    notice(view, kills),
    steps(view),
    part(
      'Steps and gates',
      null,
      table(
        timeline.steps,
        [
          { title: 'Step', cell: (step) => [step.name, note(step.exposure)] },
          { title: 'Passes when', cell: (step) => gates(rollout.steps[step.index]) },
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
            { title: 'Devices on it', look: 'chart', cell: convergence },
            {
              title: 'Share',
              look: 'num',
              cell: (row) =>
                row.published && share(row.convergence.onDigest, row.convergence.total),
            },
          ],
        ),
      ),
      part(
        'Plan',
        null,
        facts({
          Experiment: timeline.experiment && named('experiments', timeline.experiment),
          Axis: timeline.axis,
          Release: digest(rollout.change.release),
          Baseline: digest(rollout.baseline.release),
          'Takes at least': timeline.minDuration,
        }),
      ),
    ),
  ];
}
