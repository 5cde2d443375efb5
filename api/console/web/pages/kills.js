// Kill switches: what is killed, and what can be.

import { fromPolicy, get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { capital, count, number } from '../lib/format.js';
import { state } from '../lib/state.js';
import { audience } from '../shared/experiments.js';
import { notSetUp } from '../shared/features.js';
import { freezeButton, loadFreezes } from '../shared/freezes.js';
import { SPEED, kill, killButton, killReason, mayKill } from '../shared/kills.js';
import { whoHasIt } from '../shared/toggles.js';
import { action } from '../ui/buttons.js';
import { bar } from '../ui/charts.js';
import { ask } from '../ui/dialog.js';
import { chip, filters, matches, noMatch, sortedBy, textFilter } from '../ui/filters.js';
import { pageThrough, paged } from '../ui/paging.js';
import { empty, field, head, icon, named, note, part, rows, say } from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['killswitch', 'fleet', 'freeze'];

/** @typedef {KillTarget & {key: string, who: string, does?: string, owner?: string}} Switch */

/** A kill must stay possible when only its numbers cannot be read. */
async function read() {
  const [{ killed }, experiments = [], toggles, reach] = await Promise.all([
    get('killswitch'),
    fromPolicy('experiments'),
    fromPolicy('toggles'),
    fromPolicy('reach')?.catch(() => undefined),
  ]);
  /** @type {Switch[]} */
  const switches = experiments.map((one) => ({
    kind: 'experiment',
    name: one.name,
    key: one.name,
    does: `Measures ${one.metrics.primary.metric}`,
    who: one.status === 'running' ? audience(one) : `Nobody (${one.status})`,
    people: one.status === 'running' ? reach?.experiments[one.name]?.treated : 0,
  }));
  for (const one of toggles?.toggles ?? []) {
    switches.push({
      kind: 'toggle',
      name: one.name,
      key: `toggle:${one.name}`,
      does: one.description,
      who: whoHasIt(one),
      people: reach?.toggles[one.name],
      owner: one.owner,
    });
  }
  return { killed, switches, reach };
}

/** @param {Api['KillListEntry']} entry @param {Switch} [known] @param {Api['Reach']} [reach] */
function killedRow(entry, known, reach) {
  const name = entry.experiment.replace(/^toggle:/, '');
  const kind = name === entry.experiment ? 'experiment' : 'toggle';
  const { hosts = 0, killedHosts = 0 } = reach?.experiments[entry.experiment] ?? {};
  const held = `${number(killedHosts)} of ${count(hosts, 'device')} confirmed it`;
  return h(
    'li',
    { key: entry.experiment },
    icon('kill'),
    h('div', h('b', known ? named(`${kind}s`, name) : name), note(capital(kind))),
    h('p', killReason(entry)),
    h('div', hosts > 0 && [h('small', held), bar(held, hosts, { done: killedHosts })]),
    h('div.acts', killButton(known ?? { kind, name }, entry)),
  );
}

/** @param {Switch[]} switches */
const switchTable = (switches, sorted = 'name') =>
  table(
    switches,
    [
      { title: 'Name', sort: 'name', cell: (row) => named(`${row.kind}s`, row.name) },
      { title: 'Kind', sort: 'kind', look: 'word', cell: (row) => capital(row.kind) },
      { title: 'What it does', look: 'wide', cell: (row) => row.does },
      { title: 'Who has it', look: 'wide', cell: (row) => row.who },
      {
        title: 'Users',
        sort: 'people',
        look: 'num wide',
        cell: (row) => row.people && number(row.people),
      },
      { title: 'Owner', sort: 'owner', look: 'wide cut', cell: (row) => row.owner },
      mayKill() && { title: '', look: 'num', cell: (row) => killButton(row) },
    ],
    { sorted, keyOf: (row) => row.key, otherwise: noMatch('experiment or toggle') },
  );

const askForName = () =>
  ask({
    title: 'Kill by name',
    effects: [SPEED, ['ok', 'You can restore it at any time.']],
    fields: () =>
      h(
        'div.pair',
        field('Name', h('input', { name: 'name', required: true })),
        field(
          'Kind',
          h('select', { name: 'kind' }, h('option', 'experiment'), h('option', 'toggle')),
        ),
      ),
    reason: 'Shown with the kill',
    cancel: 'Cancel',
    confirm: 'Kill it',
    danger: true,
    run: ({ kind, name, reason }) =>
      kill({ kind: kind === 'toggle' ? kind : 'experiment', name }, reason),
  });

/** @param {Route} route */
export async function load({ query }) {
  const [{ killed, switches, reach }, freezes] = await Promise.all([read(), loadFreezes()]);
  const keys = new Set(killed.map((entry) => entry.experiment));
  const known = new Map(switches.map((one) => [one.key, one]));
  const alive = switches.filter(({ key }) => !keys.has(key));
  const dead = await pageThrough('killed', sortedBy(killed, '-at'), (entry) => entry.experiment);
  const found = alive.filter((one) => matches([one.name, one.owner], query.q));
  const list = await pageThrough(
    'alive',
    sortedBy(found, query.sort).filter((one) => (query.kind ?? one.kind) === one.kind),
    (one) => one.key,
  );
  const { policy, killSwitch } = state.me.features;
  return () => [
    head(
      'Kill switches',
      'A kill turns an experiment or a toggle off until someone restores it. ' +
        'It reaches gateways within 10 seconds and devices within a minute.',
      !policy && mayKill() && action('Kill by name…', askForName, { look: 'bad' }),
      policy && freezeButton(freezes),
    ),
    notSetUp('kills'),
    !killSwitch &&
      say(
        'warn',
        'This server has no key to sign kills.',
        'Start it with ',
        h('code', '--killswitch-key-file'),
        '.',
      ),
    part(
      'Active kills',
      number(killed.length),
      paged(
        dead,
        rows(
          '12px 3fr 6fr 3fr auto',
          dead.rows.map((entry) => killedRow(entry, known.get(entry.experiment), reach)),
          empty('Nothing is killed.', 'When something misbehaves, an operator can kill it here.'),
        ),
      ),
    ),
    alive.length > 0 &&
      part(
        'Available switches',
        null,
        filters(
          textFilter('q', 'Filter by name or owner'),
          ['experiment', 'toggle'].map((kind) =>
            chip(
              'kind',
              kind,
              `${capital(kind)}s`,
              found.filter((one) => one.kind === kind).length,
            ),
          ),
        ),
        paged(list, switchTable(list.rows, query.sort)),
      ),
  ];
}
