// Merges two edits of one resource or kind. Where both have changed a value, the user decides.

import { h } from '../lib/dom.js';
import { differences } from './resource_differences.js';
import { isObject } from './resources.js';

/** @typedef {{path: string[], mine: unknown, theirs: unknown}} Conflict */

/** The order of an object's members means nothing. @param {unknown} value */
const textOf = (value) =>
  JSON.stringify(value, (_, inner) =>
    isObject(inner)
      ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)))
      : inner,
  );

/** @param {unknown} one @param {unknown} other */
const isSame = (one, other) => textOf(one) === textOf(other);

/**
 * Merges lists place by place. That is safe only if the lists are equally long and each item is
 * still as it was in one of them, because an item may have moved. Otherwise it returns nothing.
 * @param {unknown[]} base @param {unknown[]} mine @param {unknown[]} theirs
 */
function mergeLists(base, mine, theirs) {
  if (mine.length !== base.length || theirs.length !== base.length) return undefined;
  const clashes = base.some(
    (was, i) => !isSame(was, mine[i]) && !isSame(was, theirs[i]) && !isSame(mine[i], theirs[i]),
  );
  return clashes ? undefined : base.map((was, i) => (isSame(was, mine[i]) ? theirs[i] : mine[i]));
}

/**
 * Returns `base` with the changes of both. An absent value is `undefined`.
 * @param {unknown} base @param {unknown} mine @param {unknown} theirs
 * @param {(conflict: Conflict) => unknown} decide It returns the value that stays.
 * @param {Conflict['path']} path @returns {unknown}
 */
function merge(base, mine, theirs, decide, path = []) {
  if (isSame(base, mine) || isSame(mine, theirs)) return theirs;
  if (isSame(base, theirs)) return mine;
  if (Array.isArray(base) && Array.isArray(mine) && Array.isArray(theirs)) {
    return mergeLists(base, mine, theirs) ?? decide({ path, mine, theirs });
  }
  if (!isObject(mine) || !isObject(theirs)) return decide({ path, mine, theirs });
  const [was, own, other] = [isObject(base) ? base : {}, mine, theirs].map(
    (one) => new Map(Object.entries(one)),
  );
  return Object.fromEntries(
    [...new Set([...other.keys(), ...own.keys()])]
      .map((key) => [
        key,
        merge(was.get(key), own.get(key), other.get(key), decide, [...path, key]),
      ])
      .filter(([, value]) => value !== undefined),
  );
}

/** @param {Compared} version */
const editable = ({ spec = {}, labels = {}, definition }) => ({ spec, labels, definition });

let merges = 0;

export class Merge {
  /** Whether the user keeps their own value, for each conflict. @type {(boolean | undefined)[]} */
  #keepsMine = [];
  /** @type {string[]} */
  #places = [];
  #id = ++merges;

  /** @param {Compared} base @param {Compared} mine @param {Compared} theirs */
  constructor(base, mine, theirs) {
    this.versions = [base, mine, theirs].map(editable);
    /** @type {Compared} */
    this.theirs = theirs;
    this.result();
  }

  /**
   * An undecided conflict has their value.
   * @param {(boolean | undefined)[]} keepsMine @returns {Compared}
   */
  result(keepsMine = this.#keepsMine) {
    const [base, mine, theirs] = this.versions;
    this.#places = [];
    const merged = merge(base, mine, theirs, (conflict) => {
      const i = this.#places.push(conflict.path.join('.')) - 1;
      return keepsMine[i] ? conflict.mine : conflict.theirs;
    });
    return { ...this.theirs, .../** @type {object} */ (merged) };
  }

  isDecided = () => this.#places.every((_, i) => this.#keepsMine[i] !== undefined);

  /** Says what the user must do next. @param {string} again It repeats the step that failed. */
  advice = (again) =>
    this.isDecided()
      ? `Your edits now apply to the new version. Check them, and ${again}`
      : `Choose a side in each conflict, and ${again}`;

  /** The dialog cannot be confirmed while a choice is open. @param {() => unknown} onChoice */
  view(onChoice) {
    return this.#places.map((place, i, all) => {
      const name = `conflict-${this.#id}-${i}`;
      /** @param {string} label @param {boolean} keepsMine */
      const choice = (label, keepsMine) => {
        const onchange = () => {
          this.#keepsMine[i] = keepsMine;
          onChoice();
        };
        return h('label', h('input', { type: 'radio', name, required: true, onchange }), label);
      };
      return h(
        'fieldset.changes.conflict',
        { key: name },
        h('legend', 'You both changed ', h('code', place)),
        h('p.soft', 'Keeping yours changes their version like this:'),
        differences(this.result([]), this.result(all.map((_, j) => j === i)), Infinity),
        choice('Keep mine', true),
        choice('Take theirs', false),
      );
    });
  }
}
