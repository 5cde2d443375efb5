// Asks before a change. The dialog lies outside the page, so a refresh leaves it alone.

import { statusOf } from '../lib/api.js';
import { find, h, inputOf, render, valuesOf } from '../lib/dom.js';
import { drafts } from '../lib/drafts.js';
import { refresh } from '../lib/state.js';
import { field, mistake, status } from './parts.js';
import { explain } from './states.js';
import { toastFailure } from './toast.js';

/**
 * `isFinal` means that the dialog shows a version that is gone, so confirming again cannot help.
 * @typedef {{words: Child, field?: string, isFinal?: boolean}} Problem
 */

/** The name that confirms an action is not worth keeping, and neither is a search or a tick. */
const TEXT = 'textarea, input:not([name=typed], [type=search], [type=checkbox], [type=radio])';

const LEAVING = { question: 'Discard what you typed?', discard: 'Discard', keep: 'Keep editing' };

/** @param {Question} question @param {Record<string, string>} values @returns {Problem | null} */
function check({ reason, typed }, values) {
  if (reason && !values.reason) {
    return { field: 'reason', words: 'Say why, so that others can understand it later.' };
  }
  if (!typed || values.typed === typed.trim()) return null;
  const what = typed.includes(' ') ? 'the words exactly as they are' : 'the name exactly as it is';
  return { field: 'typed', words: `Type ${what} shown.` };
}

/**
 * @param {Question} question @param {Record<string, string>} values @param {Problem?} problem
 * @param {() => void} draw
 */
function content({ title, effects, fields, reason, typed }, values, problem, draw) {
  /** @param {string} name */
  const required = (name) => ({
    name,
    dir: 'auto',
    autocomplete: 'off',
    'aria-required': true,
    ...(problem?.field === name && { 'aria-invalid': true, 'aria-describedby': 'mistake' }),
  });
  return [
    h('h2', { id: 'question' }, title),
    effects &&
      h(
        'ul',
        { id: 'effects' },
        effects.map((one) => one && h('li', status(...one))),
      ),
    fields?.(values, draw),
    reason && field('Reason', h('textarea', { ...required('reason'), maxlength: 500 }), reason),
    typed && field(`Type ${typed} to confirm`, h('input', required('typed'))),
    mistake(problem?.words),
  ];
}

/** @param {Question} question @param {unknown} error @returns {Promise<Problem>} */
async function problemOf({ changed }, error) {
  if (statusOf(error) === 401) return { words: 'Your session had ended. Confirm again.' };
  if (statusOf(error) !== 412) return { words: explain(error) };
  refresh();
  const news = (await changed?.().catch(() => null)) ?? explain(error);
  return { words: ['Nothing was done, because this has changed meanwhile. ', news], isFinal: true };
}

class Dialog {
  element = Object.assign(document.createElement('dialog'), { className: 'ask float' });
  /** The fields into which the user has typed. @type {Set<HTMLInputElement>} */
  edited = new Set();
  /** @type {Problem | null} */
  problem = null;
  isRunning = false;
  /** Whether the dialog is closed only for a while. */
  isAside = false;
  /** It is set while the dialog asks whether to discard its text. @type {(() => void) | null} */
  leave = null;

  /** @param {Question} question */
  constructor(question) {
    const { element } = this;
    this.question = question;
    element.setAttribute('aria-labelledby', 'question');
    if (question.effects) element.setAttribute('aria-describedby', 'effects');
    element.oninput = (event) => inputOf(event).matches(TEXT) && this.edited.add(inputOf(event));
    element.oncancel = (event) => this.onEscape(event);
    element.onclose = () => {
      if (element.open || this.isAside) return;
      drafts.delete(this);
      element.remove();
    };
  }

  values = () => valuesOf(this.element.firstChild);

  isUnsaved = () =>
    (this.element.open || this.isAside) &&
    Boolean(this.question.isUnsaved?.() || [...this.edited].some(({ value }) => value.trim()));

  putAside() {
    this.isAside = true;
    this.element.close();
    this.element.remove();
  }

  bringBack() {
    this.isAside = false;
    document.body.append(this.element);
    this.element.showModal();
  }

  /** @param {(() => void) | null} leave Null takes the question back. */
  askToDiscard(leave) {
    this.leave = leave;
    this.draw();
    const next = find(leave ? 'dialog .discard .go' : `dialog :is(${TEXT})`);
    (next ?? find('dialog button'))?.focus();
  }

  /** @param {Event} event */
  onEscape(event) {
    if (!this.isUnsaved()) return;
    event.preventDefault();
    this.askToDiscard(() => {});
    if (event.cancelable) return;
    // A browser closes the dialog at a repeated Escape, whatever the page says.
    this.isAside = true;
    setTimeout(() => this.bringBack());
  }

  close() {
    this.isAside = false;
    this.element.close();
    drafts.delete(this);
  }

  async run() {
    try {
      await this.question.run?.(this.values());
      this.close();
      refresh();
    } catch (error) {
      if (!this.element.open && !this.isAside) toastFailure(error);
      this.problem = await problemOf(this.question, error);
      this.isRunning = false;
      this.draw();
      this.element.scrollTo(0, this.element.scrollHeight);
    }
  }

  /** @param {SubmitEvent} event */
  onSubmit(event) {
    event.preventDefault();
    if (this.isRunning || this.leave || this.problem?.isFinal) return;
    this.problem = check(this.question, this.values());
    this.isRunning = !this.problem;
    this.draw();
    if (this.problem) find('dialog [aria-invalid]')?.focus();
    else this.run();
  }

  discardButtons() {
    const words = this.question.leaving ?? LEAVING;
    const discard = () => {
      this.close();
      this.leave?.();
    };
    return h(
      'div.acts.discard',
      { key: 'discard' },
      h('b', { role: 'alert' }, words.question),
      h('button.btn.bad', { type: 'button', onclick: discard }, words.discard),
      h('button.btn.go', { type: 'button', onclick: () => this.askToDiscard(null) }, words.keep),
    );
  }

  buttons() {
    const { isRunning, problem, question } = this;
    return h(
      'div.acts',
      h(
        'button.btn',
        { type: 'button', onclick: () => this.close() },
        isRunning || problem?.isFinal ? 'Close' : question.cancel,
      ),
      question.confirm &&
        h(
          question.danger ? 'button.btn.go.bad' : 'button.btn.go',
          { 'aria-disabled': isRunning || problem?.isFinal },
          isRunning ? 'Working…' : question.confirm,
        ),
    );
  }

  /** @type {() => void} */
  draw = () =>
    render(
      this.element,
      h(
        'form.stack',
        { onsubmit: (event) => this.onSubmit(event), onchange: this.draw },
        content(this.question, this.values(), this.problem, this.draw),
        this.leave ? this.discardButtons() : this.buttons(),
      ),
    );
}

/**
 * If `run` fails, the dialog says why and keeps what was typed. It asks before Escape, Back or a
 * reload discards that, and it comes back after a new login if the session ends.
 * @param {Question} question
 */
export function ask(question) {
  const dialog = new Dialog(question);
  drafts.add(dialog);
  dialog.draw();
  dialog.bringBack();
}
