// Shows the plan of an undo: how many resources each effect meets, and all of them in pages.

import { h } from '../lib/dom.js';
import { count, fullName, number } from '../lib/format.js';
import { sortedBy } from '../ui/filters.js';
import { status, time, withCommands } from '../ui/parts.js';
import { dateAndClock, parseTime } from '../ui/time_input.js';
import { differences } from './resource_differences.js';
import { loadOwners, pathOf } from './resource_owners.js';
import { isPaused, kindName } from './resources.js';

const STEPS_ON_A_PAGE = 20;
const VERBS = {
  revert: 'will be reverted',
  restore: 'will be restored',
  delete: 'will be deleted',
};

/** @param {Api['UndoChange']} step */
export const deletes = ({ action }) => action === 'delete';

/** @param {Api['UndoChange'][]} changes */
const deletionsFirst = (changes) =>
  sortedBy(changes, 'name').sort((a, b) => Number(deletes(b)) - Number(deletes(a)));

/** @param {Api['UndoChange']} step */
function outcome({ action, deletion }) {
  if (!deletion) return VERBS[action];
  const fate = deletion === 'scheduled' ? 'will be deleted after its delay' : 'will not be deleted';
  return action === 'revert' ? `${VERBS.revert}, and ${fate}` : fate;
}

/** @param {Api['UndoChange']} step @returns {State} */
const markOf = (step) => (deletes(step) ? 'kill' : 'ok');

/** @param {Api['UndoPlan']} plan @returns {Status[]} */
export function planTotals({ changes, conflicts }) {
  /** @param {State} mark @param {number} n @param {string} one @returns {Status} */
  const total = (mark, n, one) => {
    const many = one.replace(' its ', ' their ');
    return [mark, h('b', `${count(n, 'resource')} ${n === 1 ? one : many}.`)];
  };
  const steps = deletionsFirst(changes);
  return [
    ...[...new Set(steps.map(outcome))].map((what) => {
      const alike = steps.filter((step) => outcome(step) === what);
      return total(markOf(alike[0]), alike.length, what);
    }),
    ...(conflicts.length
      ? [total('warn', conflicts.length, 'will be left out for a conflict')]
      : []),
  ];
}

/**
 * Gives each child of the plan the name `OWNER/NAME`. A step has its owner's id only in its path.
 * @param {Api['UndoPlan']} plan @returns {Promise<Api['UndoPlan']>}
 */
export async function withOwners(plan) {
  /** @param {Api['UndoChange'] | Api['UndoConflict']} step */
  const resourceOf = (step) => {
    const id = step.href.replace('/api/hyperfleet/v1/', '').split('/').at(-3);
    const known = /** @type {unknown} */ ({ ...step, owner_references: id && { id } });
    return /** @type {Resource} */ (known);
  };
  const owners = await loadOwners([...plan.changes, ...plan.conflicts].map(resourceOf));
  /** @template {Api['UndoChange'] | Api['UndoConflict']} Step @param {Step} step */
  const named = (step) => ({ ...step, name: pathOf(resourceOf(step), owners) });
  return { ...plan, changes: plan.changes.map(named), conflicts: plan.conflicts.map(named) };
}

/** @param {string} text */
const withLocalTimes = (text) =>
  text.split(/( )/).map((word) => (parseTime(word) > 0 ? time(word, dateAndClock) : word));

/** @param {Api['UndoConflict']} conflict */
const whyItStays = ({ why }) =>
  withCommands(why)?.map((piece) => (typeof piece === 'string' ? withLocalTimes(piece) : piece));

/** @param {Api['UndoChange'] | Api['UndoConflict']} step */
function stepLine(step) {
  const subject = `The ${kindName(step.kind)} ${fullName(step)}`;
  if ('why' in step) return status('warn', `${subject} stays: `, whyItStays(step), '.');
  const [from, to] = /** @type {Resource[]} */ (/** @type {unknown} */ ([step.from, step.to]));
  const pause = to && isPaused(to) ? ' It stays paused.' : '';
  return status(
    markOf(step),
    `${subject} ${outcome(step)}.${pause}`,
    from && differences(from, to),
  );
}

/** @param {Api['UndoPlan']} plan @returns {Question['fields']} */
export function planPages({ changes, conflicts }) {
  const steps = [...deletionsFirst(changes), ...conflicts];
  const hasPages = steps.length > STEPS_ON_A_PAGE;
  let first = 0;
  return (_, draw) => {
    const shown = steps.slice(first, first + STEPS_ON_A_PAGE);
    /** @param {string} label @param {number} to */
    const turn = (label, to) => {
      const isOff = to < 0 || to >= steps.length;
      const onclick = () => {
        if (!isOff) first = to;
        draw();
      };
      return h('button.btn', { type: 'button', onclick, 'aria-disabled': isOff }, label);
    };
    const place = `${number(first + 1)} to ${number(first + shown.length)}`;
    return (
      steps.length > 0 &&
      h(
        hasPages ? 'div.plan.long' : 'div.plan',
        h(
          'ul.changes',
          { key: first, tabindex: 0, 'aria-label': 'Resources' },
          shown.map((step) => h('li', stepLine(step))),
        ),
        hasPages &&
          h(
            'p.more',
            h('span', { role: 'status' }, `${place} of ${number(steps.length)}`),
            turn('Previous', first - STEPS_ON_A_PAGE),
            turn('Next', first + STEPS_ON_A_PAGE),
          ),
      )
    );
  };
}
