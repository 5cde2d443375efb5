// The audit log, newest first, with the state of its hash chain.

import { here, setQuery } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h, inputOf } from '../lib/dom.js';
import { clock, count, date, number, sentence } from '../lib/format.js';
import { may, state } from '../lib/state.js';
import { rangeEnd } from '../shared/audit_range.js';
import { PERIODS, exportButton, searchOf } from '../shared/audit_search.js';
import { copyButton } from '../ui/buttons.js';
import { filters, noMatch, textFilter } from '../ui/filters.js';
import { loadPaged, paged } from '../ui/paging.js';
import {
  digest,
  facts,
  head,
  mistake,
  named,
  note,
  pullRequest,
  quote,
  say,
  status,
  time,
} from '../ui/parts.js';
import { table } from '../ui/table.js';
import { zone } from '../ui/time_input.js';

export const lists = ['audit'];

/** @param {Api['AuditEntry']} entry */
function deed({ action }) {
  if (/\.(kill|revoke|erase)$/.test(action)) return status('kill', action);
  return /\.(deny|denied)$/.test(action) ? status('warn', action) : action;
}

/** @param {Api['AuditEntry']} entry */
function target({ action, target: id = '', details }) {
  const [subject] = action.split('.');
  if (subject === 'resource') {
    const { name = id, tenant } = details ?? {};
    return [named('resources', id.split('/')[1], name), tenant && note(tenant)];
  }
  if (subject === 'device') return named('devices', id, id.slice(0, 8));
  if (subject === 'session') return named('users', id);
  const hasPage = ['toggle', 'experiment'].includes(subject) && state.me.features.policy;
  return hasPage ? named(`${subject}s`, id) : id;
}

/**
 * The actors of all tokens begin alike, and a narrow column would show only that beginning.
 * @param {Api['AuditEntry']} entry
 */
function actorCell({ actor }) {
  const [, name, id] = /^service-account:(.+):([\da-f]{16})$/.exec(actor) ?? [];
  return name ? [name, note('token ', digest(id))] : actor;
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

/** @param {Api['AuditEntry']} entry @param {number} [tx] */
const whole = (entry, tx) =>
  facts({
    Entry: number(entry.seq),
    Time: entry.time,
    Actor: entry.actor,
    Target: entry.target,
    'IP address': entry.ip,
    Request: entry.requestId,
    Transaction: tx !== undefined && named('transactions', String(tx)),
    ...entry.details,
    'Previous hash': entry.prev && h('code', entry.prev),
    Hash: h('code', entry.hash),
  });

/**
 * @param {Api['AuditEntry'][]} entries @param {number} open @param {number} broken
 * @param {number} [tx] The transaction of the open entry.
 */
const chainTable = (entries, open, broken, tx) =>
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
            time(at, clock),
            date(at) !== date(new Date().toISOString()) && note(time(at, date)),
          ),
      },
      { title: 'Actor', look: 'cut', cell: actorCell },
      {
        title: 'Action',
        look: 'word',
        cell: (row) => [deed(row), h('div.thin.target', target(row))],
      },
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
      below: (row) => row.seq === open && whole(row, tx),
      otherwise: noMatch('entry'),
    },
  );

/** @param {Route['query']} query @param {Api['AuditEntry'][]} rows */
function searchForm(query, rows) {
  const hasRange = Boolean(query.since || query.until);
  // The key keeps the focus in the form when a notice comes or goes.
  return h(
    'form',
    { key: 'search', id: 'audit-search' },
    filters(
      textFilter('target', 'Target: a name or an id', { name: 'target', maxlength: 512 }),
      textFilter('action', 'Action, such as delete', { name: 'action', list: 'action' }),
      textFilter('actor', 'Actor: a user or a token', {
        name: 'actor',
        list: 'actor',
        maxlength: 256,
      }),
      /** @type {const} */ (['actor', 'action']).map((id) =>
        h(
          'datalist',
          { id },
          [...new Set(rows.map((row) => row[id]))].map((value) => h('option', value)),
        ),
      ),
    ),
    filters(
      h(
        'select',
        {
          'aria-label': 'Period',
          value: hasRange ? 'range' : query.period,
          onchange: (event) => setQuery({ period: inputOf(event).value, since: '', until: '' }),
        },
        h('option', { value: '' }, 'All time'),
        [...PERIODS.keys()].map((period) => h('option', period)),
        hasRange && h('option', { value: 'range', disabled: true }, 'Time range'),
      ),
      rangeEnd('since', query.since),
      rangeEnd('until', query.until),
      note(`Times are in ${zone()}. A date alone means that whole day.`),
    ),
  );
}

/** The route goes forwards from `since`, and this page backwards. @param {string} [since] */
async function firstSeqAfter(since) {
  if (!since) return 0;
  const { entries, total, verified } = await get('audit', { since, limit: 1 });
  return entries[0]?.seq ?? (verified ? total + 1 : 0);
}

/** An entry's seq is its position in the stream `audit`. @param {number} seq */
async function transactionOf(seq) {
  if (!may('admin') || !(seq > 0)) return undefined;
  const params = { name: 'audit', from: seq, limit: 1 };
  // The link is not worth a failed page.
  const page = await get('streams/{name}/records', params).catch(() => undefined);
  return page?.records.find(({ position }) => position === seq)?.tx;
}

/** @param {Route} route @returns {Promise<View>} */
export async function load({ query }) {
  const search = searchOf(query);
  if (search instanceof Error)
    return () => [head('Audit log'), searchForm(query, []), mistake(search.message)];
  const { since, ...filter } = search;
  const open = Number(query.show);
  const [oldest, tx] = await Promise.all([firstSeqAfter(since), transactionOf(open)]);
  let chain = /** @type {Api['AuditPage']} */ ({});
  const list = await loadPaged(
    'audit',
    async (limit, until = filter.until) => {
      chain = await get('audit', { ...filter, limit, until });
      const rows = chain.entries.filter(({ seq }) => seq >= oldest).reverse();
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
      exportButton(),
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
    searchForm(query, list.rows),
    paged(list, chainTable(list.rows, open, broken, tx), 'Show older'),
  ];
}
