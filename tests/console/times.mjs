// Times for the tests of the time inputs.

import { setTimeout as pause } from 'node:timers/promises';

/** Returns a whole second that lies between the changes before and after the call. */
export async function nextSecond() {
  const second = Math.floor(Date.now() / 1000) * 1000 + 1000;
  await pause(second - Date.now() + 20);
  return new Date(second).toISOString().replace('.000', '');
}

/** Returns what somebody in India types for a time. */
export const inKolkata = (at) =>
  new Date(Date.parse(at) + 330 * 60_000).toISOString().slice(0, 19).replace(/:00$/, '');
