// Follows /api/v1/changes. A browser opens only six connections to a server, so all tabs share one
// stream: the tab that became visible last holds it and passes its events on.

import { ROOT } from './address.js';
import { get } from './api.js';
import { paint, signal, state } from './state.js';

/**
 * @typedef {object} Message
 * @property {'claim' | 'release' | 'open' | 'live' | 'change' | 'end' | 'cut' | 'lost'} type
 * @property {number} [claim] The later claim wins.
 * @property {number} [tx]
 * @property {string[]} [lists]
 * @property {string[]} [resources] The ids of the resources that have changed, if they are few.
 * @property {string} [reason]
 */

/** The server sends an event at least every 10 seconds. */
const SILENCE_MS = 25_000;
const tabs = new BroadcastChannel(`halo.changes${ROOT}`);
/** @type {EventSource | undefined} */
let stream;
/** @type {((lists: string[]) => void) | undefined} */
let onChange;
/** It is 0 unless this tab holds the stream. */
let claim = 0;
let failures = 0;
let timer = 0;
/**
 * `last` has the ids that each of the recent changes has named.
 * @type {{count: number, last: Message['resources'][]}}
 */
const resourceChanges = { count: 0, last: [] };

/** @param {number} delayMs @param {() => void} step */
function next(delayMs, step) {
  clearTimeout(timer);
  timer = setTimeout(step, delayMs);
}

/** Returns the present point in the series of changes, for `resourcesChangedSince`. */
export const changeMark = () => resourceChanges.count;

/** Returns the ids, or nothing if they are not all known. @param {number} mark */
export function resourcesChangedSince(mark) {
  const { count, last } = resourceChanges;
  const since = last.slice(last.length - (count - mark));
  if (state.connection !== 'live' || count - mark > last.length || since.includes(undefined)) {
    return undefined;
  }
  return [...new Set(since.flatMap((ids) => ids ?? []))];
}

/** @param {Message} message */
function noteResources({ type, lists = [], resources }) {
  const mayChangeAll = type === 'open' || lists.includes('policy') || lists.includes('kinds');
  if (!mayChangeAll && !lists.includes('resources')) return;
  resourceChanges.count++;
  resourceChanges.last = [...resourceChanges.last, mayChangeAll ? undefined : resources].slice(-50);
}

/** @param {Message} message */
function apply(message) {
  const { type, tx, lists } = message;
  noteResources(message);
  if (type === 'end') return;
  if (type === 'cut' || type === 'lost') {
    state.connection = type;
  } else {
    state.connection = 'live';
    state.position = tx;
    // Every page reloads with the policy, so this covers whatever a new stream has missed.
    onChange?.(type === 'open' ? ['policy'] : (lists ?? []));
  }
  paint();
}

/** @param {Message} message */
function publish(message) {
  tabs.postMessage(message);
  apply(message);
}

/** @param {'cut' | 'lost' | 'end'} type */
function retry(type) {
  stream?.close();
  publish({ type });
  next(Math.min(100 * 2 ** failures++, 4000) * (1 + Math.random() / 4), reconnect);
}

function connect() {
  if (!onChange || document.hidden) return;
  stream?.close();
  claim = Date.now() + Math.random();
  tabs.postMessage({ type: 'claim', claim });
  stream = new EventSource(`${ROOT}/api/v1/changes`);
  let isOpen = false;
  const fail = () => retry(isOpen ? 'lost' : 'cut');
  for (const type of /** @type {const} */ (['live', 'change'])) {
    stream.addEventListener(type, ({ data }) => {
      next(SILENCE_MS, fail);
      publish({ ...JSON.parse(data), type: isOpen ? type : 'open' });
      isOpen = true;
      failures = 0;
    });
  }
  stream.addEventListener('end', ({ data }) =>
    retry(JSON.parse(data).reason === 'session' ? 'end' : 'lost'),
  );
  stream.onerror = fail;
  next(SILENCE_MS, fail);
}

/** A stream does not say why it was refused, so this asks about the session and the store first. */
async function reconnect() {
  if (!onChange || document.hidden) return;
  try {
    if (!(await get('/auth/methods')).loggedIn) return signal('unauthorized');
    await get('capabilities');
    connect();
  } catch {
    retry('lost');
  }
}

function release() {
  stream?.close();
  clearTimeout(timer);
  if (claim) tabs.postMessage({ type: 'release' });
  claim = 0;
  if (state.connection === 'live') state.connection = 'connecting';
}

/** @param {MessageEvent<Message>} event */
function hear({ data }) {
  if (!onChange || document.hidden || claim > (data.claim ?? 0)) return;
  stream?.close();
  claim = 0;
  next(data.type === 'release' ? Math.random() * 200 : SILENCE_MS + 5000, reconnect);
  if (data.type !== 'claim' && data.type !== 'release') apply(data);
}

function onVisibilityChange() {
  release();
  paint();
  reconnect();
}

/** @param {(lists: string[]) => void} listener It gets no names if nothing has changed. */
export function follow(listener) {
  onChange = listener;
  tabs.onmessage = hear;
  addEventListener('pagehide', release);
  document.addEventListener('visibilitychange', onVisibilityChange);
  connect();
}

export function stopFollowing() {
  onChange = undefined;
  release();
}
