// Kills and restores an experiment or a toggle.

import { post } from '../lib/api.js';
import { people } from '../lib/format.js';
import { may, state } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { note, quote, say, time } from '../ui/parts.js';
import { toast } from '../ui/toast.js';

export const mayKill = () => may('operate') && state.me.features.killSwitch;

/** @type {Status} */
export const SPEED = ['busy', 'Gateways follow within 10 seconds, and devices within a minute.'];

/** @param {KillTarget} target @param {string} reason */
async function restore({ kind, name }, reason) {
  await post(`${kind}s/{name}/unkill`, { name }, { reason });
  toast(`${name} is restored.`);
}

/** @param {KillTarget} target @param {string} reason */
export async function kill({ kind, name }, reason) {
  const { changed } = await post(`${kind}s/{name}/kill`, { name }, { reason });
  const run = () => restore({ kind, name }, 'The kill was undone at once.');
  if (changed) toast(`${name} is killed.`, { label: 'Restore', run });
  else toast(`Somebody else has already killed ${name}.`);
}

/** @param {KillTarget} target */
const whom = (target) =>
  target.people === undefined ? 'everyone' : `${people(target.people)} with an enrolled device`;

/** @param {KillTarget} target */
const askKill = (target) =>
  ask({
    title: `Kill ${target.name}?`,
    effects: [
      [
        'kill',
        target.kind === 'toggle'
          ? `The toggle turns off for ${whom(target)}.`
          : `The control replaces the treatment for ${whom(target)}.`,
      ],
      SPEED,
      ['ok', 'You can restore it at any time.'],
    ],
    reason: 'Shown with the kill',
    cancel: 'Keep it running',
    confirm: `Kill ${target.name}`,
    danger: true,
    run: ({ reason }) => kill(target, reason),
  });

/** @param {KillTarget} target */
const askRestore = (target) =>
  ask({
    title: `Restore ${target.name}?`,
    effects: [
      ['warn', `The ${target.kind} applies again for ${whom(target)}.`],
      SPEED,
      ['ok', 'You can kill it again at any time.'],
    ],
    reason: 'The audit log keeps this',
    cancel: 'Keep it killed',
    confirm: `Restore ${target.name}`,
    run: ({ reason }) => restore(target, reason),
  });

/** @param {KillTarget} target @param {Api['ToggleKill']} [killed] */
export const killButton = (target, killed) =>
  mayKill() &&
  (killed
    ? action('Restore…', () => askRestore(target), { of: target.name })
    : action('Kill…', () => askKill(target), { look: 'bad', of: target.name }));

/** @param {Api['ToggleKill']} killed */
export const killReason = ({ reason, by, at }) => [quote(reason), note(by, ', ', time(at))];

/** @param {Api['ToggleKill'] | undefined} killed */
export const killNotice = (killed) => killed && say('kill', 'Killed.', killReason(killed));
