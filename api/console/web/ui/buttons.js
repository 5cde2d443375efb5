// Buttons that change something, and buttons that copy.

import { h } from '../lib/dom.js';
import { paint, refresh, state } from '../lib/state.js';
import { toast, toastFailure } from './toast.js';

/** @type {Set<string>} */
const running = new Set();

/**
 * Every button of a page that leads to a write is made here. It is off while the server is away,
 * while its action runs, and while it stays on the page only so that nothing moves (lib/steady.js).
 * @param {string} label
 * @param {() => Promise<unknown> | void} run It opens a dialog, or makes the change itself.
 * @param {{look?: 'go' | 'bad' | 'busy' | 'link', of?: string}} options `of` names the row.
 */
export function action(label, run, { look, of } = {}) {
  const id = `${label} ${of}`;
  const onclick = async () => {
    const work = !running.has(id) && run();
    if (!work) return;
    running.add(id);
    paint();
    await work.catch(toastFailure);
    running.delete(id);
    refresh();
  };
  return h(
    look === 'link' ? 'button.link' : `button.btn.${look ?? ''}`,
    {
      // An element never becomes another action's button, not even between press and release.
      key: id,
      'data-action': label,
      onclick,
      disabled: state.connection === 'lost',
      'aria-disabled': running.has(id),
      'aria-description': of,
    },
    running.has(id) ? 'Working…' : label,
  );
}

/** @param {string} text */
export function copyButton(text, label = 'Copy') {
  const onclick = async () => {
    try {
      await navigator.clipboard.writeText(text);
      toast('The text is in the clipboard.');
    } catch {
      toastFailure('The browser does not allow copying. Select the text instead', h('code', text));
    }
  };
  return h('button.btn', { type: 'button', onclick }, label);
}

/** @param {string} text */
export const copyable = (text) => h('div.copy', h('pre', text), copyButton(text));
