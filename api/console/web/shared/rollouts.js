// The steps of a rollout, and where it stands.

import { h } from '../lib/dom.js';
import { DAY, HOUR, MINUTE, age, capital, duration, sum } from '../lib/format.js';
import { icon, named, note, part, status } from '../ui/parts.js';
import { killOf } from './experiments.js';

/** @type {Record<string, number>} */
const UNITS = { d: DAY, h: HOUR, m: MINUTE, s: 1000 };
/** @type {Record<string, State>} */
const STATES = { active: 'busy', aborted: 'bad', completed: 'ok' };

/** Reads a time such as `1d12h` as milliseconds. */
const msOf = (text = '') =>
  sum([...text.matchAll(/([\d.]+)([dhms])/g)].map(([, n, unit]) => Number(n) * UNITS[unit]));

/** @param {Rollout} rollout @returns {State} */
export const rolloutState = ({ timeline, state, stateError }) =>
  state?.halted || stateError ? 'bad' : (STATES[timeline.status] ?? 'off');

/** Returns the live step's bake time and the rest of it, in ms. @param {Rollout} rollout */
export function baking({ timeline, state }) {
  const live = timeline.steps.find((step) => step.live);
  const whole = msOf(live?.bake);
  if (!state || state.step !== live?.index) return { whole, left: 0 };
  const stoppedAt = state.exposure?.stoppedAt;
  const idle = stoppedAt ? age(stoppedAt) : 0;
  return { whole, left: whole - age(state.exposure?.bakeStart ?? state.enteredAt) + idle };
}

/** @param {Rollout} rollout */
export function progress(rollout) {
  const { timeline, state } = rollout;
  const live = timeline.steps.find((step) => step.live);
  const word = state?.halted ? 'Halted' : capital(timeline.status);
  if (!live || timeline.status === 'completed') return word;
  const left = word === 'Active' ? baking(rollout).left : 0;
  return (
    `${word} at step ${live.index + 1} of ${timeline.steps.length}` +
    (left > 0 ? `, which runs for at least ${duration(left)} more` : '')
  );
}

/** @param {Rollout} rollout */
export function steps(rollout) {
  const all = rollout.timeline.steps;
  const live =
    rollout.timeline.status === 'completed' ? all.length : all.findIndex((step) => step.live);
  return h(
    'ol.steps',
    all.map(({ ring, percent, strategy, bake }, i) => {
      const other = i < live ? 'ok' : 'off';
      const state = i === live ? rolloutState(rollout) : other;
      return h(
        `li.${state}`,
        { 'aria-current': i === live && 'step' },
        icon(state, i < live ? 'Done' : undefined),
        `${percent === 100 ? 'All' : `${percent}%`} of ${ring.replaceAll(',', ', ')}`,
        note(strategy, bake && `, at least ${bake}`),
      );
    }),
  );
}

/** @param {Rollout} rollout @param {Api['KillList']} kills */
export const rolloutPart = (rollout, kills) =>
  part(
    ['Rollout ', named('rollouts', rollout.rollout.name)],
    [
      progress(rollout),
      killOf(kills, rollout.timeline.experiment) && [
        '. ',
        status('kill', 'Its experiment is killed'),
      ],
    ],
    steps(rollout),
  );
