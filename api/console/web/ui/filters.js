// Controls that keep their values in the query of the address.

import { currentRoute, href, setQuery } from '../lib/address.js';
import { h, inputOf } from '../lib/dom.js';
import { number } from '../lib/format.js';
import { empty, link, soft } from './parts.js';

/** @param {string} name */
const valueOf = (name) => currentRoute().query[name] ?? '';

/** @param {Child[]} controls */
export const filters = (...controls) => h('div.filter', controls);

/**
 * Applies its text after a pause in typing, and on Enter.
 * @param {string} name
 * @param {string} label
 * @param {{isReady?: (text: string) => boolean} & Attributes} options
 *   Text that is not ready waits for Enter.
 */
export function textFilter(name, label, { isReady, ...attributes } = {}) {
  const { page } = currentRoute();
  /** @param {HTMLInputElement} input */
  const apply = (input) => {
    clearTimeout(Number(input.dataset.typing));
    if (input.isConnected && currentRoute().page === page) setQuery({ [name]: input.value });
    delete input.dataset.typing;
  };
  return h('input', {
    type: 'search',
    placeholder: label,
    'aria-label': label,
    maxlength: 128,
    ...attributes,
    value: valueOf(name),
    oninput(event) {
      const input = inputOf(event);
      clearTimeout(Number(input.dataset.typing));
      if (isReady?.(input.value) ?? true) input.dataset.typing = `${setTimeout(apply, 200, input)}`;
    },
    onkeydown(event) {
      if (event.key === 'Enter') apply(inputOf(event));
    },
  });
}

/** @param {string} name @param {string} value @param {string} label @param {number} total */
export function chip(name, value, label, total) {
  const isOn = valueOf(name) === value;
  const onclick = () => setQuery({ [name]: isOn ? '' : value });
  return h(
    'button.chip',
    { 'aria-pressed': String(isOn), onclick },
    `${label} `,
    soft(number(total)),
  );
}

/** @param {string} name @param {string} all The label of no choice. @param {string[]} values */
export function choice(name, all, values) {
  const value = valueOf(name);
  return h(
    'select',
    { 'aria-label': name, value, onchange: (event) => setQuery({ [name]: inputOf(event).value }) },
    [...new Set(['', ...values, value])].map((one) =>
      h('option', { key: one, value: one }, one || all),
    ),
  );
}

/**
 * @param {string} label
 * @param {{title: string, address: string, isCurrent: boolean, total?: number}[]} items
 */
export const tabs = (label, items) =>
  h(
    'nav.tabs',
    { 'aria-label': label },
    items.map(({ title, address, isCurrent, total }) =>
      h(
        'a',
        { href: address, 'aria-current': isCurrent && 'page' },
        title,
        total !== undefined && h('small', ` ${number(total)}`),
      ),
    ),
  );

/** @param {string} what @param {Params} [kept] */
export const noMatch = (what, kept) =>
  empty(
    `No ${what} matches.`,
    link(href(currentRoute().page, currentRoute().id, kept), 'Clear the filter'),
    ' to see all.',
  );

/** Says whether each word of `q` is in the texts. @param {(string | undefined)[]} texts */
export function matches(texts, q = '') {
  const all = texts.join(' ').toLowerCase();
  return q
    .toLowerCase()
    .split(/\s+/)
    .every((word) => all.includes(word));
}

/** Sorts a whole list by one member. @template {object} Row @param {Row[]} rows */
export function sortedBy(rows, sort = 'name') {
  const { compare } = new Intl.Collator('en', { numeric: true });
  const [sign, member] = sort.startsWith('-') ? [-1, sort.slice(1)] : [1, sort];
  /** @param {Row} row */
  const text = (row) => String(Reflect.get(row, member) ?? '');
  return rows.toSorted((a, b) => sign * compare(text(a), text(b)));
}
