// The dialog that proposes a change to a toggle. It sends only what the user has changed.

import { post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capital } from '../lib/format.js';
import { ask } from '../ui/dialog.js';
import { field, pullRequest } from '../ui/parts.js';
import { toast } from '../ui/toast.js';

const LISTS = /** @type {const} */ (['rings', 'groups', 'users']);

/** @param {Api['Toggle']} toggle @param {number} chosen */
function fields({ rules, expires, default: isOn }, chosen) {
  const rule = rules[chosen];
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
          rules.map(({ name }, i) => h('option', { value: i }, name ?? `Rule ${i + 1}`)),
        ),
      ),
    rule &&
      h(
        'div.pair',
        { key: chosen },
        field(
          'Percent',
          h('input', {
            name: 'percent',
            type: 'number',
            min: 0,
            max: 100,
            step: 'any',
            value: rule.percent,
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

/** @param {Api['Toggle']} toggle */
export const askProposal = (toggle) =>
  ask({
    title: `Propose a change to ${toggle.name}`,
    effects: [['busy', 'This opens a pull request. Nothing changes until someone merges it.']],
    fields: ({ rule = '0' }) => fields(toggle, Number(rule)),
    reason: 'The pull request shows this',
    cancel: 'Cancel',
    confirm: 'Propose the change',
    async run(values) {
      const { reason, expires, rule } = values;
      const isOn = values.default === 'On';
      const { prURL } = await post(
        'toggles/{name}/propose',
        { name: toggle.name },
        {
          reason,
          ...(isOn !== toggle.default && { default: isOn }),
          ...(expires && expires !== toggle.expires && { expires }),
          ...(rule && ruleChanges(toggle.rules[Number(rule)], values)),
        },
      );
      toast([pullRequest(prURL), ' is open and waits for a merge.']);
    },
  });
