// Keeps the page still where somebody is about to click. New content is first laid out unseen. If
// it would move or replace the row or the action that the user aims at, it waits.

import { find, inputOf, render } from './dom.js';
import { paint, state } from './state.js';

const ACTION = '[data-action]';
const ROW = 'tbody tr, .rows > li, .tl > li, .twig';
const TARGET = `${ROW}, ${ACTION}`;
/** A pointer may cross the gap between two lists for this long, and the page still waits. */
const CROSSING_MS = 400;
const DOUBLE_TAP = { ms: 500, pixels: 30 };

/**
 * @typedef {object} Content
 * @property {string} address Content for another address never waits.
 * @property {Child} notices They stand above the view, so they can move it too.
 * @property {View} view
 */

/** @type {Content | undefined} */
let drawn;
/** @type {Content | undefined} */
let waiting;
/** @type {Child} */
let drawnTree;
/** The actions on the page that the waiting content no longer has. @type {Element[]} */
let gone = [];
/** It is unknown from a change of the address until the mouse moves. @type {MouseEvent | null} */
let mouse = null;
let isTouch = matchMedia('(pointer: coarse)').matches;
/** @type {{event: MouseEvent, control: Element | null} | undefined} */
let lastClick;
let crossing = 0;

export const isWaiting = () => Boolean(waiting);

/** @param {ParentNode} parent @param {string} selector */
const all = (parent, selector) => [...parent.querySelectorAll(selector)];

/** A finger cannot be seen before it lands, so it may aim at any row on screen with an action. */
function aimedAt() {
  const main = find('main.page');
  if (!main || find('dialog')) return [];
  if (!isTouch) {
    const under = mouse && document.elementFromPoint(mouse.clientX, mouse.clientY);
    const target = under?.closest(TARGET);
    return target && main.contains(target) ? [target.closest(ROW) ?? target] : [];
  }
  return all(main, ROW).filter((row) => {
    const { top, bottom } = row.getBoundingClientRect();
    return bottom > 0 && top < innerHeight && row.querySelector(ACTION);
  });
}

/** Describes where a target is, and where it leads. @param {Element | undefined} target */
function placeOf(target) {
  if (!target?.isConnected) return '';
  const tops = [target, ...all(target, ACTION)].map((one) => one.getBoundingClientRect().top);
  return `${tops.map(Math.round)} ${target.querySelector('a')?.href}`;
}

/**
 * Changes an unseen copy of the page to `tree`, and compares the targets before and after.
 * @param {Element} main @param {Child} tree @param {Element[]} aimed
 */
function tryOut(main, tree, aimed) {
  const copy = Object.assign(document.createElement('div'), { className: 'page', inert: true });
  copy.style.cssText = `position: fixed; top: 0; visibility: hidden; width: ${main.clientWidth}px`;
  render(copy, drawnTree);
  document.body.append(copy);
  const [targets, copies] = [all(main, TARGET), all(copy, TARGET)];
  /** @param {Element} target */
  const twin = (target) => copies[targets.indexOf(target)];
  const before = aimed.map(twin).map(placeOf);
  render(copy, tree);
  const lost = all(main, ACTION).filter((action) => !twin(action)?.isConnected);
  const moves = aimed.some(
    (target, i) =>
      placeOf(twin(target)) !== before[i] || lost.some((action) => target.contains(action)),
  );
  copy.remove();
  return { moves, lost };
}

/** @param {Element[]} actions */
function turnOff(actions) {
  gone.forEach((action) => action.removeAttribute('inert'));
  gone = actions;
  gone.forEach((action) => action.setAttribute('inert', ''));
}

/** @param {Content} one @param {Content | undefined} other */
const isSame = (one, other) =>
  one.view === other?.view && JSON.stringify(one.notices) === JSON.stringify(other.notices);

/** On a touch screen, what the user has asked for in a dialog or with a filter does not wait. */
const mayWait = () => !isTouch || state.unasked || lastClick?.control?.matches(ACTION);

/** @param {Content} newest @param {(content: Content) => Child} layOut */
function mustWait(newest, layOut) {
  const main = find('main.page');
  if (!main || drawn?.address !== newest.address || isSame(newest, drawn)) return false;
  if (isSame(newest, waiting)) return true;
  const aimed = aimedAt();
  if (!mayWait() || (!aimed.length && !waiting)) return false;
  const { moves, lost } = tryOut(main, layOut(newest), aimed);
  turnOff(lost);
  return moves || !aimed.length;
}

/**
 * Returns the children of `main`: the newest content, or what is there if that must wait.
 * @param {Content} newest @param {(content: Content) => Child} layOut
 */
export function steady(newest, layOut) {
  if (drawn && mustWait(newest, layOut)) {
    waiting = newest;
    watchAim();
  } else {
    [drawn, waiting] = [newest, undefined];
    turnOff([]);
  }
  drawnTree = layOut(drawn);
  return drawnTree;
}

export function showWaiting() {
  if (!waiting) return;
  drawn = undefined;
  paint();
}

/** Ends the wait once the user has aimed at nothing for a moment. */
function watchAim() {
  if (!waiting || aimedAt().length) {
    clearTimeout(crossing);
    crossing = 0;
    return;
  }
  crossing ||= setTimeout(() => {
    crossing = 0;
    if (!aimedAt().length) showWaiting();
  }, CROSSING_MS);
}

/** Not every browser counts the taps of a double tap. @param {MouseEvent} event */
function isSecondClick({ detail, timeStamp, clientX, clientY }) {
  if (!isTouch || !lastClick || !detail) return detail > 1;
  const first = lastClick.event;
  const distance = Math.hypot(clientX - first.clientX, clientY - first.clientY);
  return (
    detail > 1 || (timeStamp - first.timeStamp < DOUBLE_TAP.ms && distance < DOUBLE_TAP.pixels)
  );
}

/**
 * The second half of a double click repeats no action, and never reaches a control that the first
 * half has brought there, such as a dialog's button or the row below a dialog.
 * @param {MouseEvent} event
 */
function onClick(event) {
  const control = inputOf(event).closest('a, button');
  if (!control || !isSecondClick(event)) {
    lastClick = { event, control };
  } else if (control !== lastClick?.control || control.matches(`${ACTION}, .acts *`)) {
    event.preventDefault();
    event.stopPropagation();
  }
}

/** @param {PointerEvent} event */
function onPointer(event) {
  isTouch = event.pointerType === 'touch';
  mouse = event.type === 'pointerleave' ? null : event;
  watchAim();
}

/** A key that is held down presses one button, once. @param {KeyboardEvent} event */
function onKeyDown(event) {
  if (event.repeat && event.key === 'Enter' && !inputOf(event).matches('textarea')) {
    event.preventDefault();
  }
}

export function watchPointer() {
  addEventListener('click', onClick, true);
  addEventListener('keydown', onKeyDown, true);
  addEventListener('pointermove', onPointer);
  addEventListener('pointerdown', onPointer);
  document.documentElement.addEventListener('pointerleave', onPointer);
  addEventListener('scroll', watchAim);
  addEventListener('hashchange', () => (mouse = null));
}
