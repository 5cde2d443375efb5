// Keyboard shortcuts. They are off while someone types or a dialog is open.

import { href } from '../lib/address.js';
import { find, h, inputOf } from '../lib/dom.js';
import { offered } from '../lib/routes.js';
import { may } from '../lib/state.js';

let afterG = false;

export async function showKeys() {
  const { ask } = await import('../ui/dialog.js');
  const keys = [
    ...(may('browse') ? [['/', 'Search']] : []),
    ['j', 'Next row'],
    ['k', 'Previous row'],
    ['Enter', 'Open the row'],
    ['?', 'This list'],
    ...offered().map((page) => [`g ${page.key}`, page.title]),
  ];
  ask({
    title: 'Keyboard shortcuts',
    fields: () =>
      h(
        'ul.pair',
        keys.map(([key, what]) => h('li', h('kbd', key), ` ${what}`)),
      ),
    cancel: 'Close',
  });
}

/** @param {number} step */
function moveToRow(step) {
  const rows = [...document.querySelectorAll('main :is(tbody tr, .rows > li, .twig)')];
  const at = rows.findIndex((row) => row.contains(document.activeElement));
  const row = rows[Math.max(0, at + step)];
  const target = row?.querySelector('a') ?? row;
  if (target === row) row?.setAttribute('tabindex', '-1');
  if (target instanceof HTMLElement) target.focus();
}

/** @param {KeyboardEvent} event */
export function onKey(event) {
  const isTyping = inputOf(event).matches('input, textarea, select');
  if (isTyping || find('dialog') || event.ctrlKey || event.metaKey || event.altKey) return;
  const page = afterG && offered().find(({ key }) => key === event.key);
  afterG = event.key === 'g';
  const action = page
    ? () => location.assign(href(page.path))
    : {
        '/': () => find('#search')?.focus(),
        '?': showKeys,
        j: () => moveToRow(1),
        k: () => moveToRow(-1),
      }[event.key];
  if (action) event.preventDefault();
  action?.();
}
