// The kinds of rows that the overview is made of.

import { h } from '../lib/dom.js';
import { number } from '../lib/format.js';
import { empty, icon, link, note, rows, status, time } from '../ui/parts.js';

/** @param {State} tone @param {Child} words @param {Child} next @param {string} [at] */
export const task = (tone, words, next, at) =>
  h('li', icon(tone), h('p', words), h('span.soft.num.wide', at && time(at)), h('span.num', next));

/** @param {Child[]} tasks */
export const taskList = (tasks) =>
  rows('12px 1fr auto 112px', tasks, empty(status('ok', 'Nothing needs attention.')));

/** @param {string} address @param {number} value @param {Child} what @param {Child[]} remark */
export const figure = (address, value, what, ...remark) =>
  h('li', link(address, h('b.big', number(value)), ' ', what, ' ', note(remark)));
