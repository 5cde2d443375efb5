// The dialog that proposes a change to a toggle. It sends only what the user has changed.

import { UNVERSIONED, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capital } from '../lib/format.js';
import { openedText } from '../shared/effects.js';
import { ask } from '../ui/dialog.js';
import { field } from '../ui/parts.js';
import { toast } from '../ui/toast.js';

const LISTS = /** @type {const} */ (['rings', 'groups', 'users']);

/** @param {Api['Toggle']} toggle @param {Record<string, string>} values */
function fields({ rules, expires, default: isOn }, values) {
  const chosen = Number(values.rule ?? 0);
  const rule = rules[chosen];
  // Right after a choice, the values are still those of the rule that was shown before.
  const isEdited = values.shown === String(chosen) && Boolean(ruleChanges(rule, values));
  return [
    h(
      'div.pair',
      field(
        'Default',
        h(
          'select',
          { name: 'default', value: isOn ? 'On' : 'Off' },
          h('option', 'On'),
          h('option', 'Off'),
        ),
      ),
      field('Expires', h('input', { name: 'expires', type: 'date', value: expires })),
    ),
    rule &&
      field(
        'Rule',
        h(
          'select',
          { name: 'rule' },
          rules.map(({ name }, i) =>
            h('option', { value: i, disabled: isEdited && i !== chosen }, name ?? `Rule ${i + 1}`),
          ),
        ),
        rules.length > 1 ? 'One rule in each proposal' : undefined,
      ),
    rule &&
      h(
        'div.pair',
        { key: chosen },
        h('input', { name: 'shown', type: 'hidden', value: String(chosen) }),
        field(
          'Percent',
          h('input', {
            name: 'percent',
            type: 'number',
            min: 0,
            max: 100,
            step: 'any',
            value: rule.percent,
            required: rule.percent !== undefined,
          }),
        ),
        LISTS.map((name) =>
          field(
            capital(name),
            h('textarea', { name, value: rule[name]?.join('\n') }),
            'One on each line',
          ),
        ),
      ),
  ];
}

/** @param {Api['ToggleRule']} rule @param {Record<string, string>} values */
function ruleChanges(rule, values) {
  /** @type {Record<string, number | string[]>} */
  const changes = {};
  // A rule without a percentage covers everyone.
  const percent = Number(values.percent || 100);
  if (percent !== (rule.percent ?? 100)) changes.percent = percent;
  for (const name of LISTS) {
    const before = new Set(rule[name]);
    const after = new Set(
      values[name]
        .split('\n')
        .map((line) => line.trim())
        .filter(Boolean),
    );
    const added = [...after].filter((entry) => !before.has(entry));
    const removed = [...before].filter((entry) => !after.has(entry));
    if (added.length) changes[`add${capital(name)}`] = added;
    if (removed.length) changes[`remove${capital(name)}`] = removed;
  }
  return Object.keys(changes).length > 0 && { rule: rule.name ?? values.rule, ...changes };
}

/** @param {Api['Toggle']} toggle @param {string} [version] */
export const askProposal = (toggle, version) =>
  ask({
    title: `Propose a change to ${toggle.name}`,
    effects: [['busy', 'This opens a pull request. Nothing changes until someone merges it.']],
    fields: (values) => fields(toggle, values),
    reason: 'The pull request shows this',
    cancel: 'Cancel',
    confirm: 'Propose the change',
    async run(values) {
      const { reason, expires, rule } = values;
      if (toggle.expires && !expires) {
        throw new Error(
          'A proposal cannot remove the expiry date. Choose a date, or edit the policy',
        );
      }
      const isOn = values.default === 'On';
      const opened = await post(
        'toggles/{name}/propose',
        { name: toggle.name, seen: version ? `"${version}"` : UNVERSIONED },
        {
          reason,
          ...(isOn !== toggle.default && { default: isOn }),
          ...(expires && expires !== toggle.expires && { expires }),
          ...(rule && ruleChanges(toggle.rules[Number(rule)], values)),
        },
      );
      toast([openedText(opened), ' It waits for a merge.']);
    },
  });
