// Edits the spec and the labels of a resource, and shows the difference while somebody types.

import { send, statusOf } from '../lib/api.js';
import { h, inputOf } from '../lib/dom.js';
import { fullName } from '../lib/format.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { field, soft, status } from '../ui/parts.js';
import { toast } from '../ui/toast.js';
import { changedPaths, differences } from './resource_differences.js';
import { Merge } from './resource_merge.js';
import { RESOURCE, WHO_SEES_IT, bodyOf, isObject, parseExactly } from './resources.js';
import { mayEdit } from './tenants.js';

export const CHANGES_SHOWN = 200;
export const LABELS_HINT = 'One key=value on each line';
/** The attributes of a field for text that is not prose. */
export const CODE = { spellcheck: 'false', autocapitalize: 'off' };

/** @typedef {{spec: string, labels: string}} Draft */

/** A browser without `JSON.rawJSON` has rounded such a number. @param {unknown} value */
const hasLargeNumber = (value) => {
  let found = false;
  JSON.stringify(value, (_, inner) => {
    found ||= Number.isInteger(inner) && !Number.isSafeInteger(inner);
    return inner;
  });
  return found;
};

/** @param {unknown} value @param {string} what @param {string} command */
export function refuseRounded(value, what, command) {
  if (!hasLargeNumber(value)) return;
  throw new Error(`This browser would round a number of the ${what}. Update it, or use ${command}`);
}

/** @param {Compared} resource @returns {Draft} */
function draftOf({ spec = {}, labels = {} }) {
  refuseRounded(spec, 'spec', 'halo apply');
  const lines = Object.entries(labels).map((pair) => pair.join('='));
  return { spec: JSON.stringify(spec, null, 2), labels: lines.join('\n') };
}

/** @param {string} text @param {string} what */
export function parseObject(text, what) {
  let value;
  try {
    value = parseExactly(text);
  } catch (error) {
    throw new Error(`The ${what} is not valid JSON: ${/** @type {Error} */ (error).message}`, {
      cause: error,
    });
  }
  if (!isObject(value)) throw new Error(`The ${what} must be a JSON object`);
  return value;
}

/** @param {string} text */
export function parseLabels(text) {
  /** @type {Map<string, string>} */
  const labels = new Map();
  for (const [i, line] of text.split('\n').entries()) {
    if (!line.trim()) continue;
    const [, key, value] = /^([^=]+)=(.*)$/.exec(line.trim())?.map((part) => part.trim()) ?? [];
    if (!key) throw new Error(`Line ${i + 1} of the labels is not key=value`);
    if (labels.has(key)) throw new Error(`The label ${key} is there twice`);
    labels.set(key, value);
  }
  return Object.fromEntries(labels);
}

/** @param {Resource} base @param {Draft} draft @returns {Resource} */
const edited = (base, draft) => ({
  ...base,
  spec: parseObject(draft.spec, 'spec'),
  labels: parseLabels(draft.labels),
});

/** @param {Resource} base @param {Draft} draft */
function preview(base, draft) {
  try {
    const next = edited(base, draft);
    return changedPaths(base, next).length
      ? differences(base, next, CHANGES_SHOWN)
      : soft('Nothing has changed yet.');
  } catch (error) {
    return status('warn', /** @type {Error} */ (error).message);
  }
}

/** The resource API masks nothing, unlike the records of a stream. @param {string} id */
async function readVersion(id) {
  const response = await send('GET', RESOURCE, { id });
  /** @type {Resource} */
  const resource = await bodyOf(response);
  if (resource.deleted_time) throw new Error(`${resource.name} is being deleted and cannot change`);
  return { resource, tag: response.headers.get('ETag') ?? '' };
}

/** Has only the parts that were edited. @param {Resource} base @param {Draft} draft */
function patchOf(base, draft) {
  const next = edited(base, draft);
  const before = draftOf(base);
  if (!changedPaths(base, next).length) throw new Error('Nothing has changed');
  const members = [
    // The spec is sent as typed, because parsing would round its numbers.
    draft.spec !== before.spec && `"spec":${draft.spec}`,
    draft.labels !== before.labels && `"labels":${JSON.stringify(next.labels)}`,
  ];
  return `{${members.filter(Boolean).join(',')}}`;
}

/**
 * Returns a function that gives a write its idempotency key. A write that repeats the last one gets
 * the same key, because the first answer may have been lost.
 */
export function retryKeys() {
  let last = { request: '', key: '' };
  /** @param {string} request It has all that tells two writes apart. */
  return (request) => {
    if (request !== last.request) {
      // `randomUUID` is missing on a page without TLS.
      last = { request, key: crypto.getRandomValues(new Uint32Array(4)).join('-') };
    }
    return last.key;
  };
}

class Editor {
  /** What somebody else has changed since the dialog opened. @type {Child} */
  meanwhile;
  /** It stays until the user types again. @type {Merge | undefined} */
  merge;
  keyOf = retryKeys();

  /** @param {Awaited<ReturnType<typeof readVersion>>} base */
  constructor(base) {
    this.base = base;
    this.draft = draftOf(base.resource);
  }

  /** Merges the draft into the newest version, and returns the error that says so. */
  async moveToNewest() {
    const newest = await readVersion(this.base.resource.id);
    const [was, theirs] = [this.base.resource, newest.resource];
    const merge = new Merge(was, edited(was, this.draft), theirs);
    this.draft = draftOf(merge.result());
    this.meanwhile = differences(was, theirs, CHANGES_SHOWN);
    Object.assign(this, { merge, base: newest });
    return new Error(
      `Nothing was saved, because ${theirs.updated_by} changed ${theirs.name} meanwhile. ` +
        merge.advice('save again'),
    );
  }

  /** @param {string} reason */
  async save(reason) {
    const { resource, tag } = this.base;
    const patch = patchOf(resource, this.draft);
    const headers = {
      'X-Halo-Reason': encodeURIComponent(reason),
      'Idempotency-Key': this.keyOf(tag + patch),
    };
    try {
      await send('PATCH', RESOURCE, { id: resource.id, seen: tag }, patch, headers);
    } catch (error) {
      throw statusOf(error) === 412 ? await this.moveToNewest() : error;
    }
    toast(`${resource.name} is saved.`);
  }

  /** @param {() => void} draw */
  view(draw) {
    const { merge, meanwhile } = this;
    /** @param {keyof Draft} name */
    const textarea = (name) =>
      h(`textarea.${name}`, {
        ...CODE,
        // A choice writes the text anew.
        readonly: merge && !merge.isDecided(),
        value: this.draft[name],
        oninput: (event) => {
          this.draft[name] = inputOf(event).value;
          this.merge = undefined;
          draw();
        },
      });
    return h(
      'div.editor.stack',
      field('Spec', textarea('spec'), 'A JSON object'),
      field('Labels', textarea('labels'), LABELS_HINT),
      meanwhile && h('div.changes', h('h3', 'Changed meanwhile'), meanwhile),
      merge?.view(() => (this.draft = draftOf(merge.result()))),
      h('div.changes', h('h3', 'Your changes'), preview(this.base.resource, this.draft)),
    );
  }
}

/** @param {string} id */
async function askEdit(id) {
  const editor = new Editor(await readVersion(id));
  const opened = JSON.stringify(editor.draft);
  ask({
    title: `Edit ${fullName(editor.base.resource)}`,
    fields: (_, draw) => editor.view(draw),
    reason: WHO_SEES_IT,
    cancel: 'Cancel',
    confirm: 'Save',
    isUnsaved: () => JSON.stringify(editor.draft) !== opened,
    run: ({ reason }) => editor.save(reason),
  });
}

/** @param {Resource} resource */
export const editButton = (resource) =>
  mayEdit(resource) && action('Edit…', () => askEdit(resource.id));
