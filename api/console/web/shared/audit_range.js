// The two ends of the audit's time range. A date without a time means that whole day.

import { currentRoute, setQuery } from '../lib/address.js';
import { h, inputOf } from '../lib/dom.js';
import { MINUTE } from '../lib/format.js';
import { parseTime, utcOf } from '../ui/time_input.js';

/** @typedef {'since' | 'until'} End */

const ENDS = {
  since: { label: 'From', clock: '00:00:00' },
  until: { label: 'To', clock: '23:59:59' },
};

/**
 * Returns an end of the range as a time. A date in the address is one of UTC, like all times there.
 * @param {End} end @param {string} [text]
 */
export const timeOfEnd = (end, text) =>
  text && /^\d{4}-\d\d-\d\d$/.test(text) ? `${text}T${ENDS[end].clock}Z` : text;

/** Returns the date and the clock in the browser's time zone. @param {number} ms */
const localParts = (ms) =>
  Number.isNaN(ms)
    ? ['', '']
    : new Date(ms - new Date(ms).getTimezoneOffset() * MINUTE).toISOString().split(/[T.]/);

/** @param {End} end @param {Event} event */
function applyEnd(end, event) {
  const [day, clock] = inputOf(event).parentElement?.querySelectorAll('input') ?? [];
  if (event.target === clock && clock.value && !day.value) [day.value] = localParts(Date.now());
  if (!day.validity.valid || !clock.validity.valid) return;
  const at = day.value && `${day.value}T${clock.value || ENDS[end].clock}`;
  if (at || currentRoute().query[end]) setQuery({ [end]: utcOf(at), period: '' });
}

/** @param {End} end @param {string} [text] The value in the address. */
export function rangeEnd(end, text) {
  const { label, clock: edge } = ENDS[end];
  const [day, clock] = localParts(parseTime(timeOfEnd(end, text)));
  /** @type {Attributes} */
  const shared = {
    onchange: (event) => applyEnd(end, event),
    // Clearing the last part of an unfinished value is no change to the browser.
    onblur: (event) => void (inputOf(event).value || applyEnd(end, event)),
    onkeydown: (event) => event.key !== 'Enter' || inputOf(event).reportValidity(),
  };
  const dates = { type: 'date', min: '1971-01-01', max: '9998-12-31' };
  return h(
    'div.when.end',
    h('span', { 'aria-hidden': true }, label),
    h('input', { ...shared, ...dates, 'aria-label': `${label} date`, value: day }),
    h('input', {
      ...shared,
      type: 'time',
      step: 1,
      'aria-label': `${label} time`,
      value: clock === edge ? '' : clock,
    }),
    h('small', 'This is unfinished, so the search does not use it.'),
  );
}
