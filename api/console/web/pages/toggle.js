// One toggle: its rules, who gets it, what it delivers, and its history.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { number, people, sentence } from '../lib/format.js';
import { may, state } from '../lib/state.js';
import { appliedBy } from '../shared/experiments.js';
import { groupsFilter, groupsIn } from '../shared/groups.js';
import { auditHistory } from '../shared/history.js';
import { killButton, killNotice } from '../shared/kills.js';
import { ruleSentence, toggleStatus } from '../shared/toggles.js';
import { action } from '../ui/buttons.js';
import { meter } from '../ui/charts.js';
import { choice, filters, textFilter } from '../ui/filters.js';
import {
  columns,
  facts,
  head,
  icon,
  note,
  part,
  rows,
  say,
  soft,
  status,
  under,
} from '../ui/parts.js';
import { askProposal } from './toggle_proposal.js';

export const lists = ['killswitch', 'effects', 'devices'];

/** @param {Api['Toggle']} toggle */
const rules = (toggle) =>
  part(
    'Rules',
    'the first match wins',
    rows('12px 1fr auto', [
      ...toggle.rules.map((rule) =>
        h(
          'li',
          icon(rule.effect === 'off' ? 'off' : 'ok'),
          h('p', `${ruleSentence(rule)}.`),
          soft(rule.name),
        ),
      ),
      h(
        'li',
        icon(toggle.default ? 'ok' : 'off'),
        h(
          'p',
          toggle.default ? 'On' : 'Off',
          ` for everyone${toggle.rules.length ? ' else' : ''}.`,
        ),
        soft('default'),
      ),
    ]),
  );

/** @param {Api['TogglePreview']} preview */
const trace = ({ subject, decision }) => [
  h(
    'p',
    status(
      decision.on ? 'ok' : 'off',
      h(
        'b',
        decision.on ? 'On for ' : 'Off for ',
        h('bdi', subject.id),
        subject.ring && ` in ring ${subject.ring}`,
        '. ',
      ),
      sentence(decision.why),
    ),
  ),
  h(
    'ol',
    decision.trace.map((line) => h('li', note(line))),
  ),
];

/** @param {Api['TogglePayload']} payload */
const delivers = ({ harnesses = {}, routes = {} }) =>
  part(
    'What it changes',
    null,
    h(
      'div.stack',
      Object.entries(harnesses).map(([tool, patch]) =>
        h(
          'div',
          h('h3', tool),
          facts({
            'MCP servers': patch.mcpServers?.join(', '),
            Hooks: patch.hooks?.join(', '),
            Variables: patch.env?.join(', '),
            Overrides: patch.overrides?.join(', '),
          }),
        ),
      ),
      Object.entries(routes).map(([alias, to]) => h('p', `It routes ${alias} to ${to}.`)),
    ),
  );

/** @param {Route} route */
export async function load({ id: name, query: { user, groups, ring } }) {
  const [{ toggle, version, history, preview }, reach] = await Promise.all([
    get('toggles/{name}', { name, ...(user?.trim() && { user, groups: groupsIn(groups), ring }) }),
    get('reach'),
  ]);
  const reached = reach.toggles[name] ?? 0;
  return () => [
    head(
      under('toggles', 'Toggles', name),
      [toggleStatus(toggle), '. ', h('bdi', toggle.description)],
      may('admin') &&
        (state.me.features.proposals
          ? action('Propose a change…', () => askProposal(toggle, version))
          : h('small', 'To propose changes here, set policyRepoDir in the portal file.')),
      killButton({ kind: 'toggle', name, people: reached }, toggle.kill),
    ),
    columns(
      [
        killNotice(toggle.kill) ??
          (toggle.stale &&
            say(
              'warn',
              'This toggle is overdue.',
              'Its expiry date has passed, and it still applies. Remove it, or set a later date.',
            )),
        rules(toggle),
        part(
          'Who gets it?',
          null,
          filters(
            textFilter('user', 'Look up a user'),
            groupsFilter(),
            choice('ring', 'Assigned ring', Object.keys(reach.rings)),
          ),
          h('div', { role: 'status' }, preview && trace(preview)),
        ),
        auditHistory(history),
      ],
      [
        h(
          'div.stack',
          meter(
            toggle.kill ? 'On after a restore for' : 'On for',
            `${number(reached)} of ${people(reach.people)}`,
            reached && reached / reach.people,
          ),
          facts({
            Owner: toggle.owner,
            Expires: toggle.expires,
            'Applied by': appliedBy(toggle.axis),
          }),
        ),
        delivers(toggle.payload),
      ],
    ),
  ];
}
