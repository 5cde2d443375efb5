// The state of devices, and their revocation.

import { UNVERSIONED, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { age, sentence } from '../lib/format.js';
import { may, state } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { icon, named, note, rows, status, time } from '../ui/parts.js';
import { toast } from '../ui/toast.js';

/** @typedef {Omit<Api['OwnDevice'], 'expired'>} Device */

/** @param {Device} one */
export const nameOf = ({ device, last }) => last?.hostname ?? device.id.slice(0, 8);

/** @param {Api['HostReport']} report @returns {Status} */
export function reportState({ lastSeen, drift, lastError, errorCode }) {
  const mostSeconds = state.summary?.postureMaxAgeSeconds ?? Infinity;
  if (age(lastSeen) > 1000 * mostSeconds) return ['warn', 'Not reporting'];
  if (drift.length) return ['warn', 'Drift'];
  return lastError || errorCode ? ['bad', 'Error'] : ['ok', 'No drift'];
}

/** Shortens the digests in a verdict's reason. */
export const reasonText = (reason = '') => sentence(reason.replace(/sha256:(\w{6})\w+/g, '$1'));

/** Returns a state, its word and what to do. @param {Device} one @returns {[State, ...string[]]} */
export function deviceState({ device, last, posture }) {
  const again = 'Enroll it again to use it.';
  if (device.revoked) return ['kill', 'Revoked', again];
  if (age(device.expiresAt) > 0) return ['off', 'Expired', again];
  if (!last) return ['none', 'No report yet', 'Check that halod runs on it.'];
  const error = last.lastError ?? last.errorCode;
  if (!posture?.reason) return error ? ['bad', 'Error', sentence(error)] : ['ok', 'Compliant'];
  if (posture.reason.includes('posture unknown')) {
    return ['none', 'Unknown', 'The server cannot check it now. Tell an administrator.'];
  }
  if (posture.reason.endsWith(' ago')) {
    return ['warn', 'Not reporting', 'Turn it on, or revoke it if it is no longer in use.'];
  }
  return last.drift.length
    ? ['warn', 'Drift', `Undo the change to ${last.drift[0]}, or wait for halod to repair it.`]
    : ['warn', 'Not up to date', 'Keep it online until halod has updated it.'];
}

/** Sums up devices that pass the posture check. @param {Device[]} devices @param {string} whose */
export const goodStanding = (devices, whose) =>
  devices.some((one) => deviceState(one)[1] === 'Error')
    ? status('warn', `${whose} devices are compliant, but one reports an error.`)
    : status('ok', `${whose} devices are compliant.`);

/** @param {Device} one @param {'devices/{id}/revoke' | 'me/devices/{id}/revoke'} route */
const askRevoke = (one, route) =>
  ask({
    title: ['Revoke ', h('bdi', nameOf(one)), '?'],
    effects: [
      ['kill', 'Every replica refuses this device at once.'],
      ['warn', `This cannot be undone. ${one.device.userID} would have to enroll it again.`],
    ],
    reason: 'The audit log keeps this',
    // A device chooses its own name, and must not escape by one that nobody can type.
    typed: /^[\w.-]{1,64}$/.test(nameOf(one)) ? nameOf(one) : one.device.id.slice(0, 8),
    cancel: 'Keep the device',
    confirm: 'Revoke the device',
    danger: true,
    async run({ reason }) {
      await post(route, { id: one.device.id, seen: UNVERSIONED }, { reason });
      toast([h('bdi', nameOf(one)), ' is revoked.']);
    },
  });

/** @param {Device} one @param {Parameters<typeof askRevoke>[1]} route */
const buttonTo = (one, route) =>
  !one.device.revoked &&
  action('Revoke…', () => askRevoke(one, route), { look: 'bad', of: nameOf(one) });

/** @param {Device} one */
export const revokeButton = (one) => may('admin') && buttonTo(one, 'devices/{id}/revoke');

/** @param {Device} one */
export const revokeOwnButton = (one) => buttonTo(one, 'me/devices/{id}/revoke');

/** @param {Device[]} devices @param {Child} otherwise @param {(one: Device) => Child} [button] */
export const deviceRows = (devices, otherwise, button) =>
  rows(
    `12px 1fr ${button ? 'auto' : ''}`,
    devices.map((one) => {
      const [tone, word, advice] = deviceState(one);
      return h(
        'li',
        { key: one.device.id },
        icon(tone),
        h(
          'div',
          named('devices', one.device.id, nameOf(one)),
          note(word, one.last && [', seen ', time(one.last.lastSeen)]),
          advice && note(advice),
        ),
        button && h('div.acts', button(one)),
      );
    }),
    otherwise,
  );
