// An admin creates, edits, adopts and deletes kinds. A dry run comes before each change.

import { href } from '../lib/address.js';
import { send, statusOf } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, fullName } from '../lib/format.js';
import { may } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { note } from '../ui/parts.js';
import { toast } from '../ui/toast.js';
import { KindEditor } from './kind_editor.js';
import { KIND, definitionText } from './kinds.js';
import { parseObject, refuseRounded } from './resource_edit.js';

const WHO_SEES_IT = 'The audit shows it';
const EXAMPLE = {
  kind: 'Database',
  plural: 'databases',
  required_adapters: [],
  schema: { type: 'object', properties: { size: { type: 'integer', minimum: 1 } } },
};

/** @param {string} reason */
const reasonHeader = (reason) => ({ 'X-Halo-Reason': encodeURIComponent(reason) });

/** @param {Api['KindDefinition']} [definition] */
const versionOf = (definition) => `"${definition?.status?.updatedAt ?? 'none'}"`;

/** @param {Api['KindResult']} preview @returns {Question['effects']} */
function effectsOf({ result, skippedRules, refused, effects = [], warnings = [] }) {
  const { total = 0, unchecked = 0 } = refused ?? {};
  const cautions = [
    ...effects.map(({ message }) => message),
    ...warnings,
    ...skippedRules.map((rule) => `Halo cannot run this rule: ${rule}`),
  ];
  return [
    ['ok', 'Every replica obeys from its next request on.'],
    result === 'adopted' && ['warn', 'The journal then wins over the configuration file.'],
    result !== 'created' && !total && !unchecked && ['ok', 'The schema accepts all stored specs.'],
    total > 0 && [
      'warn',
      `The schema refuses ${count(total, 'stored resource')}. ` +
        'A spec stays until its next change, which must fit.',
    ],
    unchecked > 0 && ['warn', `Halo had no time to check ${count(unchecked, 'resource')}.`],
    ...cautions.map((text) => /** @type {Status} */ (['warn', text])),
  ];
}

/**
 * @param {string} kind @param {string} text @param {string} [seen]
 * @returns {Promise<Api['KindResult']>}
 */
async function dryRun(kind, text, seen) {
  const params = { kind, seen, dryRun: 'All', adopt: 'true', skipUnsupported: 'true' };
  return (await send('PUT', KIND, params, text)).json();
}

/** @param {string} kind @param {string} text */
const isInForce = (kind, text) =>
  dryRun(kind, text).then(
    ({ result }) => result === 'unchanged',
    () => false,
  );

/** @param {KindEditor} draft */
async function previewOf({ text, base }) {
  const { kind } = parseObject(text, 'definition');
  if (typeof kind !== 'string' || /^\.*$/.test(kind))
    throw new Error('The definition needs a kind');
  if (base && kind !== base.kind) throw new Error('A kind cannot be renamed');
  const preview = await dryRun(kind, text, base && versionOf(base));
  if (!base && preview.result !== 'created') throw new Error(`The kind ${kind} exists already`);
  if (preview.result === 'unchanged') throw new Error('Nothing has changed');
  return preview;
}

/** @param {KindEditor} draft */
async function askSave(draft) {
  const preview = await previewOf(draft);
  const { kind, result, skippedRules, refused } = preview;
  const [adopts, skips] = [result === 'adopted', skippedRules.length > 0];
  const verb = adopts ? 'Adopt' : 'Save';
  const onclick = () => {
    document.querySelector('dialog')?.close();
    askEdit(draft, true);
  };
  document.querySelector('dialog')?.close();
  ask({
    title: `${verb} the kind ${kind}?`,
    effects: effectsOf(preview),
    fields: () => [
      Boolean(refused?.total) &&
        h(
          'div.changes',
          refused?.items.map((item) =>
            h('div', h('bdi', fullName(item)), note(item.errors.join('; '))),
          ),
        ),
      h('p', h('button.link', { type: 'button', onclick }, 'Edit the definition')),
    ],
    reason: WHO_SEES_IT,
    cancel: 'Cancel',
    confirm: skips ? `${verb} without these rules` : verb,
    isUnsaved: draft.isEdited,
    async run({ reason }) {
      const confirm = preview.effects?.map(({ type }) => type).join(',');
      const params = { kind, confirm, adopt: String(adopts), skipUnsupported: String(skips) };
      await send(
        'PUT',
        KIND,
        { ...params, seen: versionOf(draft.base) },
        draft.text,
        reasonHeader(reason),
      ).catch(async (error) => {
        if (statusOf(error) !== 412) throw error;
        // The newer definition is the user's own if the answer to her first save was lost.
        if (await isInForce(kind, draft.text)) return;
        if (draft.base)
          error.message += '. To merge, press “Edit the definition” and preview again';
        throw error;
      });
      toast(`The kind ${kind} is ${result}.`);
      location.assign(href('kinds', kind));
    },
  });
}

/** @param {KindEditor} draft @param {boolean} wasTyped */
function askEdit(draft, wasTyped = false) {
  ask({
    title: draft.base ? `Edit the kind ${draft.base.kind}` : 'Create a kind',
    fields: (_, draw) => draft.view(draw),
    cancel: 'Cancel',
    confirm: 'Preview',
    isUnsaved: () => wasTyped,
    run: () =>
      askSave(draft).catch(async (error) => {
        throw statusOf(error) === 412 && draft.base ? await draft.moveToNewest(draft.base) : error;
      }),
  });
}

/** @param {Api['KindDefinition']} definition */
async function askDelete(definition) {
  const { kind } = definition;
  await send('DELETE', KIND, { kind, dryRun: 'All' });
  ask({
    title: `Delete the kind ${kind}?`,
    effects: [
      ['ok', 'It has no resources.'],
      ['warn', 'Its routes end at once, unless the configuration defines it too.'],
    ],
    reason: WHO_SEES_IT,
    cancel: 'Keep it',
    confirm: 'Delete the kind',
    danger: true,
    async run({ reason }) {
      await send(
        'DELETE',
        KIND,
        { kind, seen: versionOf(definition) },
        undefined,
        reasonHeader(reason),
      );
      toast(`The kind ${kind} is deleted.`);
      location.assign(href('kinds'));
    },
  });
}

/** @param {Api['KindDefinition']} base @returns {KindEditor} */
function draftOf(base) {
  refuseRounded(base, 'schema', 'halo kinds apply');
  return new KindEditor(definitionText(base), base);
}

export const createButton = () =>
  may('admin') && action('Create kind…', () => askEdit(new KindEditor(definitionText(EXAMPLE))));

/** @param {Api['KindDefinition']} definition */
export const kindButtons = (definition) =>
  may('admin') &&
  (definition.status?.source === 'journal'
    ? [
        action('Edit…', async () => askEdit(draftOf(definition))),
        action('Delete…', () => askDelete(definition), { look: 'bad' }),
      ]
    : action('Adopt…', async () => askSave(draftOf(definition))));
