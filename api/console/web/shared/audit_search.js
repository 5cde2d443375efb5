// Turns the address of the audit page into a search, and exports what matches.

import { currentRoute, setQuery } from '../lib/address.js';
import { get } from '../lib/api.js';
import { find, valuesOf } from '../lib/dom.js';
import { DAY, HOUR, count, number } from '../lib/format.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { parseTime } from '../ui/time_input.js';
import { toast } from '../ui/toast.js';
import { timeOfEnd } from './audit_range.js';

export const PERIODS = new Map([
  ['Last hour', HOUR],
  ['Last 24 hours', DAY],
  ['Last 7 days', 7 * DAY],
]);
const MOST_EXPORTED = 100_000;
const PAGE_ENTRIES = 500;
/** Without this mark, Excel does not read a file as UTF-8. */
const BYTE_ORDER_MARK = '\ufeff';

/** @typedef {Partial<Record<'actor' | 'verb' | 'about' | 'since' | 'until', string>>} Search */

/** Returns the last microsecond before a time. @param {number} ms */
const justBefore = (ms) => new Date(Math.max(ms - 1, 0)).toISOString().replace('Z', '999Z');

/**
 * Returns the route's parameters. Both ends of the range count, and the last second counts whole.
 * @param {Route['query']} query @returns {Search | Error}
 */
export function searchOf({ actor, action: verb, target, period = '', ...range }) {
  const [since, until] = [timeOfEnd('since', range.since), timeOfEnd('until', range.until)];
  const bad = [since, until].find((text) => text && Number.isNaN(parseTime(text)));
  if (bad) return new Error(`${bad} is not a date, or a time such as 2026-11-30T14:02:00Z.`);
  const from = since ? parseTime(since) : Date.now() - (PERIODS.get(period) ?? NaN);
  const to = Math.floor(parseTime(until) / 1000) * 1000 + 1000;
  if (to <= from) return new Error('The end of the time range lies before its start.');
  return {
    actor: actor?.trim(),
    // Actions are in lower case, and a phone's keyboard begins with a capital.
    verb: verb?.trim().toLowerCase(),
    about: target?.trim(),
    since: Number.isNaN(from) ? undefined : justBefore(from),
    until: Number.isNaN(to) ? undefined : justBefore(to),
  };
}

/** Controls, and the characters that break a line or turn the direction of text. */
const UNPRINTABLE = /[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu;
/** A spreadsheet may split at semicolons in spite of quotes, and drop blanks and quotes. */
const BEFORE_FORMULA = /(?<=^|;)(?=[ "\u00a0\u1680\u2000-\u2060\u3000\ufeff]*[-=+@＝＋－＠])/g;

function cell(text = '') {
  const printable = text.replace(/\r\n|[\t-\r\x85\u2028\u2029]/g, ' ').replace(UNPRINTABLE, '');
  return `"${printable.replace(BEFORE_FORMULA, "'").replaceAll('"', '""')}"`;
}

/** @param {Record<string, string>} details */
const printableJson = (details) =>
  JSON.stringify(details, Object.keys(details).sort()).replace(
    UNPRINTABLE,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/** It is the line that `halo audit list -o csv` prints. @param {Api['AuditEntry']} entry */
function line({ seq, time, actor, action: verb, target, ip, details = {}, hash }) {
  const texts = [time, actor, verb, target, details.name, ip, printableJson(details), hash];
  return `${seq},${texts.map((text) => cell(text)).join(',')}\r\n`;
}

/** Returns a line for each match, oldest first. It never returns a part. @param {Search} search */
export async function csvLines(search, most = MOST_EXPORTED) {
  const lines = [];
  for (let since = search.since ?? '0'; ; ) {
    const page = await get('audit', { ...search, since, limit: PAGE_ENTRIES });
    if (!page.verified) {
      throw new Error(`Nothing was exported, because the chain is broken: ${page.verifyError}`);
    }
    lines.push(...page.entries.map(line));
    if (lines.length > most) {
      throw new Error(`More than ${number(most)} entries match. Choose a shorter time range`);
    }
    if (page.entries.length < PAGE_ENTRIES) return lines;
    since = String(page.next);
  }
}

/** @param {Search} search */
async function download(search) {
  const lines = await csvLines(search);
  const parts = [
    BYTE_ORDER_MARK,
    'seq,time,actor,action,target,name,ip,details,hash\r\n',
    lines.join(''),
  ];
  const href = URL.createObjectURL(new Blob(parts, { type: 'text/csv;charset=utf-8' }));
  const name = `halo-audit-${new Date().toISOString().slice(0, 10)}.csv`;
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
  toast(`${name} has ${count(lines.length, 'entry', 'entries')}.`);
}

/** It takes the search from the form, because the list follows the form only after a pause. */
async function askExport() {
  const form = find('#audit-search');
  if (!(form instanceof HTMLFormElement) || !form.reportValidity()) return;
  setQuery(valuesOf(form));
  const search = searchOf(currentRoute().query);
  if (search instanceof Error) throw search;
  ask({
    title: 'Export the audit log as CSV',
    effects: [
      ['ok', 'The file has all entries that match the search, oldest first, with times in UTC.'],
      ['ok', 'Text that a spreadsheet would run as a formula gets an apostrophe in front.'],
      ['warn', `The limit is ${number(MOST_EXPORTED)} entries. If more match, you get no file.`],
    ],
    cancel: 'Cancel',
    confirm: 'Download',
    run: () => download(search),
  });
}

export const exportButton = () => action('Export CSV…', askExport);
