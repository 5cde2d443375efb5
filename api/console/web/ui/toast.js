// Reports the result of an action. A toast leaves by itself, but not while somebody reads it.

import { find, h, render } from '../lib/dom.js';
import { refresh } from '../lib/state.js';
import { icon } from './parts.js';
import { explain } from './states.js';

/** @typedef {{label: string, run: () => Promise<unknown>}} Undo */

const MOST = 3;
/** A failure takes longer to read. */
const LIFE_MS = { ok: 8000, bad: 20_000 };

/** A touch screen keeps `:hover` on what was tapped last, so it does not count there. */
const isBeingRead = () =>
  document.hidden ||
  find('#toasts :focus-visible') ||
  (matchMedia('(hover: hover)').matches && find('#toasts:hover'));

/** @param {Element} box @param {number} afterMs @returns {number} */
const expire = (box, afterMs) =>
  setTimeout(() => (isBeingRead() ? void expire(box, 2000) : box.remove()), afterMs);

/** @param {keyof LIFE_MS} state @param {Child} words @param {Undo} [undo] */
function show(state, words, undo) {
  const box = Object.assign(document.createElement('div'), { className: 'toast float' });
  const onclick = () => {
    box.remove();
    undo?.run().catch(toastFailure).then(refresh);
  };
  box.dataset.state = state;
  render(box, [
    icon(state),
    h('p', words),
    undo && h('button.link', { onclick }, undo.label),
    h('button.soft', { onclick: () => box.remove() }, 'Close'),
  ]);
  // The toasts stand on the bottom edge, so one more on top moves none of the others.
  find('#toasts')?.prepend(box);
  const surplus = document.querySelectorAll(`.toast:nth-child(n + ${MOST + 1})`);
  if (!isBeingRead()) surplus.forEach((old) => old.remove());
  expire(box, LIFE_MS[state]);
}

/** @param {Child} words @param {Undo} [undo] */
export const toast = (words, undo) => show('ok', words, undo);

/** @param {unknown} error @param {Child} [advice] */
export const toastFailure = (error, advice) => show('bad', explain(error, advice));

/** On another page, a failure would seem to be about that page. */
export const closeFailures = () =>
  document.querySelectorAll('.toast[data-state=bad]').forEach((box) => box.remove());
