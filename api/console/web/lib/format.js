// Numbers, times and lists as text.

const NUMBERS = new Intl.NumberFormat('en-US', { maximumFractionDigits: 2 });
export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

/** @param {number} value */
export const number = (value) => NUMBERS.format(value);
/** @param {number} value */
export const dollars = (value) => `$${number(value).replace(/\.\d$/, '$&0')}`;
/** @param {number} bytes */
export const size = (bytes) =>
  bytes < 1e6 ? `${number(bytes / 1e3)} kB` : `${number(bytes / 1e6)} MB`;
/** @param {number} fraction */
export const percent = (fraction) => `${number(100 * fraction)}%`;
/** Gives a difference three digits and its sign. @param {number} value */
export const signed = (value) => `${value > 0 ? '+' : ''}${Number(value.toPrecision(3))}`;
/** It rounds down, so 100% means all. @param {number} part @param {number} whole */
export const share = (part, whole) => (whole ? `${Math.floor((100 * part) / whole)}%` : '');
/** @param {number} n @param {string} one */
export const count = (n, one, many = `${one}s`) => `${number(n)} ${n === 1 ? one : many}`;
/** @param {number} n */
export const people = (n) => count(n, 'user');
/** @param {number[]} values */
export const sum = (values) => values.reduce((a, b) => a + b, 0);
/** @param {string} text */
export const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);
/** @param {string} text */
export const sentence = (text) => capital(text).replace(/[^.?]$/, '$&.');

const NOISE =
  /^((the command|not yet|standard error)[^:]*: )?\++ |^│ {2}|^ +(with \S+,$|on \S+ line \d|\d+: )/;
/** The last line with a word, but no trace of `set -x` and no code that Terraform quotes. */
export function lastLine(text = '') {
  const lines = text.trimEnd().split('\n');
  const said = lines.findLast((line) => /[\p{L}\p{N}]/u.test(line) && !NOISE.test(line));
  return (said ?? lines.at(-1))?.replace(/^│ /, '');
}

/** Names the first few items and counts the rest. @param {string[]} items */
export const some = (items = [], most = 8) =>
  items.slice(0, most).join(', ') +
  (items.length > most ? ` and ${number(items.length - most)} more` : '');

/** @param {Api['Tenancy']} tenancy */
export const tenantText = (tenancy = {}) =>
  Object.entries(tenancy)
    .map((pair) => pair.join('='))
    .sort()
    .join();

/** @param {Pick<Resource, 'name' | 'tenancy'>} resource */
export const fullName = ({ name, tenancy }) =>
  tenantText(tenancy) ? `${name} (${tenantText(tenancy)})` : name;

/** @param {Api['Grant']} grant */
export const grantText = ({ role, tenant, kinds }) =>
  role + (kinds ? ` of ${some(kinds)}` : '') + (tenant ? ` in ${tenantText(tenant)}` : '');

/** @param {number} ms */
export function duration(ms) {
  if (ms < HOUR) return `${Math.max(1, Math.floor(ms / MINUTE))} min`;
  return ms < 2 * DAY ? `${Math.floor(ms / HOUR)} h` : `${Math.round(ms / DAY)} days`;
}

/** It is negative for a time in the future. @param {string} time */
export const age = (time) => Date.now() - Date.parse(time);
/** @param {string | number} time */
export const clock = (time) => new Date(time).toTimeString().slice(0, 8);
/** @param {string} time */
export const date = (time) => new Date(time).toLocaleDateString('en-GB', { dateStyle: 'medium' });

/** @param {string} time */
export function relative(time) {
  const ms = age(time);
  if (Math.abs(ms) > 7 * DAY) return date(time);
  if (Math.abs(ms) < MINUTE) return 'just now';
  return ms > 0 ? `${duration(ms)} ago` : `in ${duration(-ms)}`;
}
