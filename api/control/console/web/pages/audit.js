// The audit log, newest first, with the state of its hash chain.

import { here } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { DAY, HOUR, age, clock, count, date, number, sentence } from '../lib/format.js';
import { state } from '../lib/state.js';
import { copyButton } from '../ui/buttons.js';
import { choice, filters, noMatch, textFilter } from '../ui/filters.js';
import { loadPaged, paged } from '../ui/paging.js';
import { digest, facts, head, named, pullRequest, quote, say, status, time } from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['audit'];

const PERIODS = new Map([
  ['Last hour', HOUR],
  ['Last 24 hours', DAY],
  ['Last 7 days', 7 * DAY],
]);

/** @param {string} at */
const moment = (at) => (date(at) === date(new Date().toISOString()) ? clock(at) : date(at));

/** @param {Api['AuditEntry']} entry */
function deed({ action }) {
  if (/\.(kill|revoke|erase)$/.test(action)) return status('kill', action);
  return /\.(deny|denied)$/.test(action) ? status('warn', action) : action;
}

/** @param {Api['AuditEntry']} entry */
function target({ action, target: id = '', details }) {
  const [subject] = action.split('.');
  if (subject === 'resource') return named('resources', id.split('/')[1], details?.name ?? id);
  if (subject === 'device') return named('devices', id, id.slice(0, 8));
  if (subject === 'session') return named('users', id);
  const hasPage = ['toggle', 'experiment'].includes(subject) && state.me.features.policy;
  return hasPage ? named(`${subject}s`, id) : id;
}

/** These entries have only a hash of the person, so words say what happened. */
const ERASURE_STEPS = new Map([
  ['subject.erase.preview', 'A dry run of an erasure. '],
  ['subject.erase.request', 'An erasure was asked for. '],
  ['subject.erase', 'A second admin confirmed an erasure. '],
  ['subject.erase.done', 'The erasure is finished. '],
]);

/** The details `halo.*` only bind the entry to its records. @param {Api['AuditEntry']} entry */
const summary = ({ action, details: { reason, prUrl, ...rest } = {} }) => [
  ERASURE_STEPS.get(action) ?? '',
  quote(reason) ||
    (action === 'audit.checkpoint' && ['It signs the head ', digest(rest.head), '.']) ||
    Object.entries(rest)
      .filter(([key, value]) => value && !key.startsWith('halo.'))
      .map((pair) => pair.join(': ').replace(/^(.{100}).+/su, '$1…'))
      .join(', '),
  ' ',
  pullRequest(prUrl),
];

/** @param {Api['AuditEntry']} entry */
const whole = (entry) =>
  facts({
    Entry: number(entry.seq),
    Time: entry.time,
    Actor: entry.actor,
    Target: entry.target,
    From: entry.ip,
    Request: entry.requestId,
    ...entry.details,
    'Before it': entry.prev && h('code', entry.prev),
    'Its hash': h('code', entry.hash),
  });

/** @param {Api['AuditEntry'][]} entries @param {number} open @param {number} broken */
const chainTable = (entries, open, broken) =>
  table(
    entries,
    [
      {
        title: 'Time',
        cell: ({ seq, time: at }) =>
          h(
            'a',
            {
              href: here({ show: seq === open ? '' : seq }),
              'aria-expanded': String(seq === open),
            },
            time(at, moment),
          ),
      },
      { title: 'Actor', look: 'cut', cell: (row) => row.actor },
      { title: 'Action', look: 'word', cell: deed },
      { title: 'Target', look: 'wide cut', cell: target },
      { title: 'Details', look: 'wide soft prose', cell: summary },
      { title: 'Hash', look: 'wide chain', cell: (row) => digest(row.hash) },
    ],
    {
      keyOf: (row) => String(row.seq),
      marks: ({ seq }) => ({
        'aria-current': seq === open,
        class: seq === broken ? 'broken' : seq > broken && 'unproven',
      }),
      below: (row) => row.seq === open && whole(row),
      otherwise: noMatch('entry'),
    },
  );

/** @param {Route} route */
export async function load({ query }) {
  const filter = { actor: query.actor?.trim(), action: query.action?.trim() };
  const period = PERIODS.get(query.period ?? '') ?? Infinity;
  let chain = /** @type {Api['AuditPage']} */ ({});
  const list = await loadPaged(
    'audit',
    async (limit, until) => {
      chain = await get('audit', { ...filter, limit, until });
      const rows = chain.entries.filter((entry) => age(entry.time) < period).reverse();
      const older = rows.length === limit && chain.entries[0].seq - 1;
      return { rows, next: older ? String(older) : undefined };
    },
    (row) => String(row.seq),
    200,
  );
  const { verified, verifyError = '', first = 1, total } = chain;
  const broken = verified ? Infinity : Number(/\d+/.exec(verifyError)?.[0] ?? 0);
  return () => [
    head(
      'Audit log',
      status(
        verified ? 'ok' : 'bad',
        verified ? 'Chain intact: ' : 'Chain broken: ',
        count(total - first + 1, 'entry', 'entries'),
        verified && ', each sealed by the next',
        first > 1 && `. Retention removed those before entry ${number(first)}`,
        chain.head && ['. Its head is ', digest(chain.head)],
        '.',
      ),
      chain.head && copyButton(chain.head, 'Copy head'),
    ),
    state.summary?.lostHistory &&
      say(
        'warn',
        'Entries are missing.',
        'The database lost history, last ',
        time(state.summary.lostHistory.at),
        '. The chain goes on without the lost entries; the action history.lost marks each loss.',
      ),
    !verified &&
      say(
        'bad',
        'The audit chain breaks.',
        sentence(verifyError),
        ' Later entries may have been changed. Keep a copy of the store, and run ',
        h('code', 'halo audit verify'),
        '.',
      ),
    filters(
      textFilter('actor', 'Actor, in full', { list: 'actor', maxlength: 256 }),
      textFilter('action', 'Action, as toggle.kill', { list: 'action' }),
      choice('period', 'All time', [...PERIODS.keys()]),
      /** @type {const} */ (['actor', 'action']).map((id) =>
        h(
          'datalist',
          { id },
          [...new Set(list.rows.map((row) => row[id]))].map((value) => h('option', value)),
        ),
      ),
    ),
    paged(list, chainTable(list.rows, Number(query.show), broken), 'Show older'),
  ];
}
