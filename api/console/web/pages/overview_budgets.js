// The budget counters that have reached a limit. The server reads all counters to find them, so
// the overview draws without waiting for the answer, and asks less often the longer it takes.

import { get } from '../lib/api.js';
import { paint } from '../lib/state.js';

/** It is missing until the first answer. @type {Answer<'budgets', 'get'> | 'failed' | undefined} */
let known;
let dueAt = 0;

async function ask() {
  const start = performance.now();
  dueAt = Infinity;
  known = await get('budgets', { use: 'full', sort: '-used', limit: 3 }).catch(
    () => /** @type {const} */ ('failed'),
  );
  const pause = Math.min(Math.max(5000, 10 * (performance.now() - start)), 60_000);
  dueAt = performance.now() + pause;
  // If the overview is still shown then, drawing it asks again.
  setTimeout(paint, pause + 10);
  paint();
}

/** Returns the last answer, and draws the page again when there is a newer one. */
export function fullCounters() {
  if (performance.now() >= dueAt && !document.hidden) ask();
  return known;
}
