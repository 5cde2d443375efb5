// An input for a time. People see their own time zone, and the address has UTC.

import { h } from '../lib/dom.js';
import { MINUTE, clock, date } from '../lib/format.js';

const RFC_3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;

/** Returns NaN unless the text is an RFC 3339 time. */
export const parseTime = (text = '') => (RFC_3339.test(text) ? Date.parse(text) : NaN);

/** Turns the value of the input into a time for the address. @param {string} value */
export const utcOf = (value) => value && new Date(value).toISOString().replace('.000', '');

/** Names the browser's time zone as it was at that time, such as `GMT+1`. */
export const zone = (ms = Date.now()) =>
  new Intl.DateTimeFormat('en-GB', { timeZoneName: 'short' })
    .formatToParts(ms)
    .find(({ type }) => type === 'timeZoneName')?.value;

/** @param {string} at */
export const dateAndClock = (at) => `${date(at)}, ${clock(at)} ${zone(Date.parse(at))}`;

/** @param {string} label @param {string | undefined} at @param {Attributes} attributes */
export function timeInput(label, at, attributes) {
  const ms = parseTime(at);
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * MINUTE);
  return h(
    'label.when',
    h('span', label),
    h('input', {
      type: 'datetime-local',
      step: 1,
      min: '1971-01-01T00:00',
      max: '9998-12-31T00:00',
      value: Number.isNaN(ms) ? '' : local.toISOString().slice(0, 19),
      ...attributes,
    }),
  );
}
