// Earlier states of resources. `as_of` in the address is a time or a transaction.

import { here } from '../lib/address.js';
import { statusOf } from '../lib/api.js';
import { h, valuesOf } from '../lib/dom.js';
import { MINUTE } from '../lib/format.js';
import { may, state } from '../lib/state.js';
import { empty, head, link, named, say, time } from '../ui/parts.js';
import { explain } from '../ui/states.js';
import { dateAndClock, parseTime, timeInput, utcOf } from '../ui/time_input.js';
import { read } from './resources.js';

const PAUSES_MS = [250, 500, 1000, 2000];
const MOST_ANSWERS = 50;

/** A live change cannot alter the past, so it causes no request. @type {Map<string, unknown>} */
const answers = new Map();
/** The server builds one point at a time and refuses others. @type {Promise<unknown>} */
let queue = Promise.resolve();

/** @param {string} path @param {Params} params */
async function readPatiently(path, params) {
  for (const pause of PAUSES_MS) {
    try {
      return await read(path, params);
    } catch (error) {
      if (statusOf(error) !== 503) throw error;
    }
    await new Promise((done) => setTimeout(done, pause));
  }
  return read(path, params);
}

/** @template Body @param {string} path @param {Params} params @returns {Promise<Body>} */
export async function readPast(path, params) {
  const key = JSON.stringify([path, params]);
  if (state.unasked && answers.has(key)) return /** @type {Body} */ (answers.get(key));
  const turn = queue.then(() => readPatiently(path, params));
  queue = turn.catch(() => undefined);
  const answer = await turn;
  if (answers.size >= MOST_ANSWERS) answers.clear();
  answers.set(key, answer);
  return /** @type {Body} */ (answer);
}

/** Without a point, it reads the present. @param {string} [point] @returns {Reader} */
export const readerAt = (point) =>
  point ? (path, params) => readPast(path, { ...params, as_of: point }) : read;

/** Returns the failures that another point can mend, and throws the rest. @param {Error} error */
export const refusedPoint = (error) =>
  [400, 404, 410].includes(statusOf(error)) ? error : Promise.reject(error);

/** @param {Error} error */
export function whyRefused(error) {
  if (statusOf(error) === 404) return empty('It did not exist at that point.');
  return h(
    'p.err',
    { role: 'alert' },
    statusOf(error) === 410
      ? 'Compaction has removed that state. The server keeps reports of adapters for a day, ' +
          'unless --retention says otherwise. The history of a resource reaches further back.'
      : explain(error),
  );
}

const toPresent = () => link(here({ as_of: '' }), 'Back to the present');

export const pastNeedsAdmin = () => [
  head('Resources'),
  empty('Earlier states need the role admin.', toPresent()),
];

/** @param {SubmitEvent} event */
function showPicked(event) {
  event.preventDefault();
  location.hash = here({ as_of: utcOf(valuesOf(event.target).at), show: '', wait: '' });
}

/** @param {string | undefined} point @param {Child[]} actions */
export const timePicker = (point, ...actions) =>
  may('admin') &&
  h(
    'div.filter.picker',
    h(
      'form',
      { onsubmit: showPicked },
      timeInput('State at', point, { name: 'at', required: true }),
      h('button.btn', 'Show'),
    ),
    actions,
  );

/** @param {string} point */
export function pastNotice(point) {
  if (parseTime(point) > Date.now() + MINUTE) return h('p', toPresent());
  return say(
    'warn',
    'This is the past, and it is not live.',
    /^\d+$/.test(point) && [
      'It is the state after ',
      named('transactions', point, `transaction ${point}`),
      '. ',
    ],
    parseTime(point) > 0 && ['It is the state at ', time(point, dateAndClock), '. '],
    toPresent(),
  );
}
