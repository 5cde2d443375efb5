// Reports the result of an action. A failure stays until it is closed.

import { find, h, render } from '../lib/dom.js';
import { refresh } from '../lib/state.js';
import { icon } from './parts.js';
import { explain } from './states.js';

/** @typedef {{label: string, run: () => Promise<unknown>}} Undo */

/** @param {State} state @param {Child} words @param {Undo} [undo] */
function show(state, words, undo) {
  const box = Object.assign(document.createElement('div'), { className: 'toast float' });
  const onclick = () => {
    box.remove();
    undo?.run().then(refresh, toastFailure);
  };
  render(box, [
    icon(state),
    h('p', words),
    undo && h('button.link', { onclick }, undo.label),
    h('button.soft', { onclick: () => box.remove() }, 'Close'),
  ]);
  find('#toasts')?.append(box);
  return box;
}

/** @param {Child} words @param {Undo} [undo] */
export function toast(words, undo) {
  const box = show('ok', words, undo);
  const expire = () => {
    if (box.matches(':hover, :focus-within')) setTimeout(expire, 1000);
    else box.remove();
  };
  setTimeout(expire, 8000);
}

/** @param {unknown} error @param {Child} [advice] */
export const toastFailure = (error, advice) => void show('bad', explain(error, advice));
