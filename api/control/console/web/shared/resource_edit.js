// Edits the spec and the labels of a resource, and shows the difference while somebody types.

import { send, statusOf } from '../lib/api.js';
import { h, inputOf } from '../lib/dom.js';
import { fullName } from '../lib/format.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { field, soft, status } from '../ui/parts.js';
import { toast } from '../ui/toast.js';
import { changedPaths, differences } from './resource_differences.js';
import { RESOURCE, WHO_SEES_IT, bodyOf, parseExactly } from './resources.js';
import { mayEdit } from './tenants.js';

const CHANGES_SHOWN = 200;

/** @typedef {{spec: string, labels: string}} Draft */

/** @param {unknown} value @returns {value is Record<string, unknown>} */
const isObject = (value) =>
  Boolean(value) && typeof value === 'object' && !Array.isArray(value) && !JSON.isRawJSON?.(value);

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

/** @param {Resource} resource @returns {Draft} */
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
function parseLabels(text) {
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

/**
 * Applies to `theirs` what `mine` has changed in `base`. A list counts as one value.
 * @param {unknown} base @param {unknown} mine @param {unknown} theirs @returns {unknown}
 */
function merge(base, mine, theirs) {
  if (JSON.stringify(base) === JSON.stringify(mine)) return theirs;
  if (!isObject(mine) || !isObject(theirs)) return mine;
  const [was, own, other] = [isObject(base) ? base : {}, mine, theirs].map(
    (one) => new Map(Object.entries(one)),
  );
  return Object.fromEntries(
    [...new Set([...other.keys(), ...own.keys()])]
      .map((key) => [key, merge(was.get(key), own.get(key), other.get(key))])
      .filter(([, value]) => value !== undefined),
  );
}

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

/** @param {string} id */
async function askEdit(id) {
  let base = await readVersion(id);
  let draft = draftOf(base.resource);
  /** What somebody else has changed since the dialog opened. @type {Child} */
  let meanwhile;

  async function moveToNewest() {
    const newest = await readVersion(id);
    const [was, theirs] = [base.resource, newest.resource];
    const mine = edited(was, draft);
    draft = draftOf({
      ...theirs,
      spec: /** @type {object} */ (merge(was.spec, mine.spec, theirs.spec)),
      labels: /** @type {Resource['labels']} */ (
        merge(was.labels ?? {}, mine.labels, theirs.labels ?? {})
      ),
    });
    meanwhile = differences(was, theirs, CHANGES_SHOWN);
    base = newest;
    return new Error(
      `Nothing was saved, because ${theirs.updated_by} changed ${theirs.name} meanwhile. ` +
        'Your edits now apply to the new version. Check them, and save again',
    );
  }

  /** @param {keyof Draft} name */
  const editor = (name) =>
    h(`textarea.${name}`, {
      spellcheck: 'false',
      autocapitalize: 'off',
      value: draft[name],
      oninput(event) {
        draft[name] = inputOf(event).value;
        // The dialog draws itself again on a change.
        inputOf(event).dispatchEvent(new Event('change', { bubbles: true }));
      },
    });

  ask({
    title: `Edit ${fullName(base.resource)}`,
    fields: () =>
      h(
        'div.editor.stack',
        field('Spec', editor('spec'), 'A JSON object'),
        field('Labels', editor('labels'), 'One key=value on each line'),
        meanwhile && h('div.changes', h('h3', 'Changed meanwhile'), meanwhile),
        h('div.changes', h('h3', 'Your changes'), preview(base.resource, draft)),
      ),
    reason: WHO_SEES_IT,
    cancel: 'Cancel',
    confirm: 'Save',
    async run({ reason }) {
      const headers = { 'If-Match': base.tag, 'X-Halo-Reason': encodeURIComponent(reason) };
      try {
        await send('PATCH', RESOURCE, { id }, patchOf(base.resource, draft), headers);
      } catch (error) {
        throw statusOf(error) === 412 ? await moveToNewest() : error;
      }
      toast(`${base.resource.name} is saved.`);
    },
  });
}

/** @param {Resource} resource */
export const editButton = (resource) =>
  mayEdit(resource) && action('Edit…', () => askEdit(resource.id));
