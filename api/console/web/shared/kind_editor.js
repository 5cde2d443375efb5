// Holds the text of a kind's definition while somebody edits it, and merges a newer one into it.

import { h, inputOf } from '../lib/dom.js';
import { field } from '../ui/parts.js';
import { definitionText, readKind, writablePart } from './kinds.js';
import { differences } from './resource_differences.js';
import { CHANGES_SHOWN, CODE, parseObject, refuseRounded } from './resource_edit.js';
import { Merge } from './resource_merge.js';
import { maskOf } from './secrets.js';

/** @typedef {import('./kinds.js').MaskedDefinition} Definition */

/** @param {Definition} one @returns {Compared} */
const compared = (one) => ({
  definition: writablePart(one),
  secrets: { definition: { schema: maskOf(one, 'schema') } },
});

export class KindEditor {
  /** What somebody else has changed since the dialog opened. @type {Child} */
  meanwhile;
  /** It stays until the user types again. @type {Merge | undefined} */
  merge;

  /**
   * @param {string} text It is sent as typed.
   * @param {Definition} [base] The version that it replaces.
   */
  constructor(text, base) {
    this.text = text;
    this.base = base;
  }

  takeMerged = () => (this.text = JSON.stringify(this.merge?.result().definition, null, 2));

  /**
   * Merges the text into the newest version, and returns the error that says so.
   * @param {Definition} base
   */
  async moveToNewest(base) {
    const newest = await readKind(base.kind);
    const mine = { definition: parseObject(this.text, 'definition') };
    refuseRounded([newest, mine], 'schema', 'halo kinds apply');
    const [was, theirs] = [base, newest].map(compared);
    this.merge = new Merge(was, mine, theirs);
    this.meanwhile = differences(was, theirs, CHANGES_SHOWN);
    this.base = newest;
    this.takeMerged();
    return new Error(
      `Somebody has changed ${base.kind} meanwhile. ${this.merge.advice('preview again')}`,
    );
  }

  isEdited = () => !this.base || this.text !== definitionText(this.base);

  /** @param {() => void} draw */
  view(draw) {
    const { merge, meanwhile } = this;
    const textarea = h('textarea.definition', {
      ...CODE,
      // A choice writes the text anew.
      readonly: merge && !merge.isDecided(),
      value: this.text,
      oninput: (event) => {
        this.text = inputOf(event).value;
        this.merge = undefined;
        draw();
      },
    });
    return h(
      'div.editor.stack',
      field('Definition', textarea, 'JSON; halo kinds apply also takes YAML and CRDs'),
      meanwhile && h('div.changes', h('h3', 'Changed meanwhile'), meanwhile),
      merge?.view(this.takeMerged),
    );
  }
}
