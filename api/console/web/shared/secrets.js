// Hides the secrets of resources, reports and kinds until a click reveals them. The server says
// what they are: it adds a mask, which schemas/mask.h describes, to each of them.

import { h } from '../lib/dom.js';
import { copyButton } from '../ui/buttons.js';

export const HIDDEN = '***';

/** @param {Mask | undefined} mask @param {string} key @returns {Mask} */
export function maskAt(mask, key) {
  if (!mask || typeof mask === 'string') return mask ?? null;
  return Object.hasOwn(mask, key) ? mask[key] : null;
}

/**
 * All is hidden if the server has sent no mask.
 * @param {{secrets?: Mask}} owner
 * @param {'spec' | 'labels' | 'data' | 'schema' | 'definition'} part
 */
export const maskOf = ({ secrets = HIDDEN }, part) => maskAt(secrets, part);

/** @param {unknown} value @returns {[string, unknown][]} */
export const membersOf = (value) =>
  value && typeof value === 'object' && !JSON.isRawJSON?.(value) ? Object.entries(value) : [];

/**
 * Returns the value as it is shown. Never send that to the server.
 * @param {unknown} value @param {Mask} mask @returns {unknown}
 */
export function masked(value, mask) {
  if (!mask) return value;
  if (typeof mask === 'string') return mask;
  const members = membersOf(value).map(([key, inner]) => [key, masked(inner, maskAt(mask, key))]);
  return Array.isArray(value) ? members.map(([, item]) => item) : Object.fromEntries(members);
}

/**
 * The secret is in the page only while it is revealed. It stays so until its value changes.
 * @param {string} shown @param {string} whole
 */
export function secret(shown, whole) {
  /** @param {MouseEvent} event */
  const onclick = ({ currentTarget }) => {
    const button = /** @type {HTMLElement} */ (currentTarget);
    const value = /** @type {HTMLElement} */ (button.parentElement?.firstElementChild);
    const reveals = button.ariaExpanded !== 'true';
    value.textContent = reveals ? whole : '';
    button.ariaExpanded = String(reveals);
    button.ariaLabel = reveals ? 'Hide the secret' : 'Show the secret';
  };
  const attributes = { type: 'button', 'aria-label': 'Show the secret', 'aria-expanded': 'false' };
  const [before, ...after] = shown.split(HIDDEN);
  return h(
    'bdi.secret',
    { key: JSON.stringify([shown, whole]) },
    h('bdi'),
    h('span', before),
    h('button.link', { ...attributes, onclick }, h('span', HIDDEN)),
    h('span', after.join(HIDDEN)),
  );
}

/** @param {string} text @param {Mask} mask */
export const maskedText = (text, mask) => (typeof mask === 'string' ? secret(mask, text) : text);

/** @param {{message?: string, unmaskedMessage?: string}} owner */
export const messageNote = ({ message, unmaskedMessage: whole }) =>
  message && h('small.line.message', whole ? secret(message, whole) : message);

/**
 * Returns the parts of the indented JSON. A secret is a pair of its shown and its whole text.
 * @param {unknown} value @param {Mask} mask @param {string} indent
 * @returns {(string | [string, string])[]}
 */
function partsOf(value, mask, indent) {
  const whole = () => JSON.stringify(value, null, 2).replaceAll('\n', `\n${indent}`);
  if (!mask) return [whole()];
  if (typeof mask === 'string') return [[JSON.stringify(mask), whole()]];
  const isList = Array.isArray(value);
  return [
    isList ? '[' : '{',
    ...membersOf(value).flatMap(([key, inner], i) => [
      `${i ? ',' : ''}\n${indent}  ${isList ? '' : `${JSON.stringify(key)}: `}`,
      ...partsOf(inner, maskAt(mask, key), `${indent}  `),
    ]),
    `\n${indent}${isList ? ']' : '}'}`,
  ];
}

/**
 * Shows a spec, a report's data or a kind, with buttons that copy it.
 * @param {object | undefined} value @param {Mask} mask
 */
export function maskedJson(value, mask) {
  const parts = partsOf(value ?? {}, mask, '');
  return h(
    'div.copy',
    h(
      'pre',
      parts.map((part) => (typeof part === 'string' ? part : secret(...part))),
    ),
    h(
      'div.copy-buttons',
      copyButton(parts.map((part) => (typeof part === 'string' ? part : part[0])).join('')),
      mask && copyButton(JSON.stringify(value, null, 2), 'Copy with secrets'),
    ),
  );
}
