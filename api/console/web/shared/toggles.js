// Words for toggles and their rules.

import { some } from '../lib/format.js';
import { status } from '../ui/parts.js';

/** @param {Api['ToggleRule']} rule */
export const ruleSentence = ({ effect, percent, users, rings, groups }) =>
  [
    effect === 'off' ? 'Off for' : 'On for',
    percent !== undefined && `${percent}% of`,
    some(users) || 'everyone',
    [
      rings?.length && `in ring ${rings.join(' or ')}`,
      groups?.length && `in group ${groups.join(' or ')}`,
    ]
      .filter(Boolean)
      .join(' and '),
  ]
    .filter(Boolean)
    .join(' ');

/** @param {Api['Toggle']} toggle */
export const whoHasIt = ({ rules, default: isOn }) =>
  rules.length
    ? some(
        rules.map(ruleSentence).map((text, i) => (i ? `o${text.slice(1)}` : text)),
        2,
      ) + (isOn ? ', otherwise on' : '')
    : `${isOn ? 'On' : 'Off'} for everyone`;

/** @param {Api['Toggle']} toggle */
export function toggleStatus({ kill, stale, rules, default: isOn }) {
  if (kill) return status('kill', 'Killed');
  if (stale) return status('warn', 'Overdue');
  if (rules.length) return status('busy', 'Targeted');
  return isOn ? status('ok', 'On') : status('off', 'Off');
}
