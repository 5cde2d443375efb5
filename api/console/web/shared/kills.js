// Kills and restores an experiment or a toggle.

import { UNVERSIONED, get, post } from '../lib/api.js';
import { people } from '../lib/format.js';
import { may, state } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { note, quote, say, time } from '../ui/parts.js';
import { toast } from '../ui/toast.js';

export const mayKill = () => may('operate') && state.me.features.killSwitch;

/** @type {Status} */
export const SPEED = ['busy', 'Gateways follow within 10 seconds, and devices within a minute.'];

/**
 * The time of a kill is its version.
 * @param {KillTarget} target @param {Api['ToggleKill']} killed @param {string} reason
 */
async function restore({ kind, name }, killed, reason) {
  await post(`${kind}s/{name}/unkill`, { name, seen: `"${killed.at}"` }, { reason });
  toast(`${name} is restored.`);
}

/** @param {KillTarget} target */
async function killInForce({ kind, name }) {
  const key = kind === 'toggle' ? `toggle:${name}` : name;
  return (await get('killswitch')).killed.find(({ experiment }) => experiment === key);
}

/**
 * A kill is never refused because of what has changed.
 * @param {KillTarget} target @param {string} reason
 */
export async function kill(target, reason) {
  const { kind, name } = target;
  const { changed } = await post(`${kind}s/{name}/kill`, { name, seen: UNVERSIONED }, { reason });
  if (!changed) return toast(`Somebody else has already killed ${name}.`);
  const made = await killInForce(target).catch(() => undefined);
  if (made?.by !== state.me.id || made.reason !== reason) return toast(`${name} is killed.`);
  const run = () => restore(target, made, 'The kill was undone at once.');
  return toast(`${name} is killed.`, { label: 'Restore', run });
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

/** @param {KillTarget} target @param {Api['ToggleKill']} killed */
const askRestore = (target, killed) =>
  ask({
    title: `Restore ${target.name}?`,
    effects: [
      ['kill', killReason(killed)],
      ['warn', `The ${target.kind} applies again for ${whom(target)}.`],
      SPEED,
      ['ok', 'You can kill it again at any time.'],
    ],
    reason: 'The audit log keeps this',
    cancel: 'Keep it killed',
    confirm: `Restore ${target.name}`,
    run: ({ reason }) => restore(target, killed, reason),
  });

/** @param {KillTarget} target @param {Api['ToggleKill']} [killed] */
export const killButton = (target, killed) =>
  mayKill() &&
  (killed
    ? action('Restore…', () => askRestore(target, killed), { of: target.name })
    : action('Kill…', () => askKill(target), { look: 'bad', of: target.name }));

/** @param {Api['ToggleKill']} killed */
export const killReason = ({ reason, by, at }) => [quote(reason), note(by, ', ', time(at))];

/** @param {Api['ToggleKill'] | undefined} killed */
export const killNotice = (killed) => killed && say('kill', 'Killed.', killReason(killed));
