// A chart of an hour's latency, minute by minute.

import { h } from '../lib/dom.js';
import { count, number } from '../lib/format.js';
import { image } from './charts.js';
import { soft } from './parts.js';

/** @param {number} ms */
export const milliseconds = (ms) =>
  ms < 1000 ? `${Number(ms.toPrecision(3))} ms` : `${number(ms / 1000)} s`;

/** Returns the next 1, 2 or 5 times a power of ten. @param {number} value */
function roundUp(value) {
  const unit = 10 ** Math.floor(Math.log10(value));
  return unit * ([1, 2, 5].find((step) => step * unit >= value) ?? 10);
}

/**
 * Draws a line that breaks at minutes without a value. Each of its pieces ends in a dot.
 * @param {string} name @param {(number | undefined)[]} values @param {number} top
 */
function line(name, values, top) {
  const points = values.map((ms, x) => (ms === undefined ? '' : `${x + 0.5},${1 - ms / top}`));
  const steps = points.map((point, x) => point && `${points[x - 1] ? 'L' : 'M'}${point}`);
  const dots = points.map((point, x) => (point && !points[x + 1] ? `M${point}h0` : ''));
  return [h(`path.${name}`, { d: steps.join('') }), h(`path.${name}.dots`, { d: dots.join('') })];
}

/** @param {Api['CommitPeriod']} period @param {string} noun */
const describe = ({ count: n, p50Ms = 0, p99Ms = 0 }, noun) =>
  count(n, noun) + (n ? `, p50 ${milliseconds(p50Ms)}, p99 ${milliseconds(p99Ms)}` : '');

/** A young replica gets a shorter axis. @param {Api['CommitLatency']} latency */
export function minutesNeeded({ minutes }) {
  const used = minutes.length - minutes.findIndex((minute) => minute.count > 0);
  return [10, 30].find((span) => span >= used) ?? minutes.length;
}

/**
 * @param {Api['CommitLatency']} latency
 * @param {string} noun It names what was timed.
 * @param {number} span The chart shows so many minutes.
 */
export function latencyChart({ hour, minutes: all }, noun, span) {
  const minutes = all.slice(-span);
  const p50 = minutes.map((minute) => minute.p50Ms);
  const p99 = minutes.map((minute) => minute.p99Ms);
  const top = roundUp(Math.max(...p99.map((ms) => ms ?? 0)) || 1);
  /** @param {number} ago */
  const when = (ago) => (ago ? `${ago} min ago` : 'This minute');
  return [
    h(
      'p.legend',
      hour.p99Ms !== undefined && h('span.p99', 'p99 ', h('b', milliseconds(hour.p99Ms))),
      hour.p50Ms !== undefined && h('span.p50', 'p50 ', h('b', milliseconds(hour.p50Ms))),
      soft(`${count(hour.count, noun)} in the last hour`),
    ),
    h(
      'div.latency',
      image(`Latency of each minute. The last hour: ${describe(hour, noun)}`),
      h(
        'p',
        [top, top / 2, 0].map((ms) => h('span', milliseconds(ms))),
      ),
      h(
        'div',
        h(
          'svg',
          { viewBox: `0 0 ${minutes.length} 1`, preserveAspectRatio: 'none' },
          h('path', { d: [0, 0.5, 1].map((y) => `M0,${y}H${minutes.length}`).join('') }),
          line('p50', p50, top),
          line('p99', p99, top),
        ),
        minutes.map((minute, x) =>
          h('i', { title: `${when(minutes.length - 1 - x)}: ${describe(minute, noun)}` }),
        ),
      ),
      h('p', h('span', when(span)), h('span', when(span / 2)), h('span', 'now')),
    ),
  ];
}
