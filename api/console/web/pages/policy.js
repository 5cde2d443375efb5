// Policy: its problems, the rings with their resolved profiles, and what each tool can enforce.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capital, count, sentence, some } from '../lib/format.js';
import { copyable } from '../ui/buttons.js';
import { digest, empty, facts, head, icon, note, part, rows, status } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @type {string[]} */
export const lists = [];

/** @param {Api['RingMembership']} membership */
const members = ({ users, groups, percent, optIn, default: isDefault }) =>
  [
    some(users, 5),
    groups?.length && `group ${some(groups, 5)}`,
    percent && `${percent}% of users`,
    optIn && 'users who opt in',
    isDefault && 'everyone else',
  ]
    .filter(Boolean)
    .join('; ') || 'nobody';

/** Returns a text, or the names in a list. @param {unknown} value */
const names = (value) =>
  Array.isArray(value) ? some(value.map((one) => one.name ?? one)) : String(value ?? '');

/** @param {Api['PolicyRing']} ring */
const ringRow = ({ name, profile, release, membership, resolved, error }) =>
  h(
    'li',
    { key: name },
    h('div', h('b', name), note(members(membership))),
    h(
      'div.stack',
      error && status('bad', sentence(error)),
      resolved && [
        facts({
          Profile: profile,
          Release: digest(release),
          Tools: some(
            Object.entries(resolved.harnesses).map(([tool, one]) => `${tool} ${one.version}`),
          ),
          'Default model': names(resolved.models.default),
          Models: names(resolved.models.allowed),
          'MCP servers': names(resolved.mcp.servers),
          Sandbox: names(resolved.permissions.sandbox),
          Denied: names(resolved.permissions.deny),
        }),
        h(
          'details',
          h('summary', 'Show the whole profile'),
          copyable(JSON.stringify(resolved, null, 2)),
        ),
      ],
    ),
  );

/** @param {[string, string[]][]} tools */
const enforcement = (tools) =>
  table(
    [...new Set(tools.flatMap(([, settings]) => settings))],
    [
      { title: 'Setting', look: 'word', cell: (setting) => setting },
      {
        title: 'Tools',
        look: 'thin',
        cell: (setting) =>
          some(tools.filter(([, all]) => all.includes(setting)).map(([tool]) => tool)),
      },
      ...tools.map(([title, all]) => ({
        title,
        look: 'c wide',
        cell: (/** @type {string} */ setting) =>
          all.includes(setting) ? icon('tick', 'yes') : h('small', 'no'),
      })),
    ],
  );

export async function load() {
  const [{ org, rings, profiles, issues, unenforced }, tools] = await Promise.all([
    get('policy'),
    get('harnesses'),
  ]);
  return () => [
    head(
      'Policy',
      status(
        issues.length || unenforced.length ? 'warn' : 'ok',
        `The policy of ${org} has `,
        `${count(rings.length, 'ring')}, ${count(profiles.length, 'profile')} and `,
        `${count(issues.length, 'problem')}.`,
      ),
    ),
    issues.length > 0 &&
      part(
        'Problems',
        null,
        rows(
          '96px 1fr',
          issues.map((issue) =>
            h(
              'li',
              status(issue.severity === 'error' ? 'bad' : 'warn', capital(issue.severity)),
              h('p', sentence(issue.message), note(issue.path)),
            ),
          ),
        ),
      ),
    unenforced.length > 0 &&
      part(
        'Not enforced',
        null,
        rows(
          '96px 1fr',
          unenforced.map((section) =>
            h(
              'li',
              status('warn', 'Warning'),
              h('p', `Halo carries ${section} into the snapshot and does not enforce it.`),
            ),
          ),
        ),
      ),
    part('Rings', null, rows('1fr 3fr', rings.map(ringRow), empty('The policy has no rings.'))),
    part('What each tool can enforce', null, enforcement(Object.entries(tools))),
  ];
}
