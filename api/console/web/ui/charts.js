// Charts. Each is an image whose label says what it shows.

import { h } from '../lib/dom.js';
import { percent } from '../lib/format.js';
import { soft } from './parts.js';

/** @param {string} label */
export const image = (label) => ({ role: 'img', 'aria-label': label });

/** @param {string} label @param {number} whole @param {{[_ in State | 'done']?: number}} parts */
export const bar = (label, whole, parts) =>
  h(
    'span.bar',
    { ...image(label), title: label },
    Object.entries(parts).map(([tone, value]) =>
      h(`i.${tone}`, { style: `width: ${whole && Math.min(100, (100 * value) / whole)}%` }),
    ),
  );

/**
 * A bar below its name and its figure. Without a tone, it turns green when it is full.
 * @param {string} name @param {string} figure @param {number} fraction @param {State | 'done'} tone
 */
export const meter = (name, figure, fraction, tone = fraction >= 1 ? 'done' : 'busy') =>
  h(
    'div',
    h('p.ends', h('span', name), soft(figure)),
    bar(`${name}: ${figure}`, 1, { [tone]: fraction }),
  );

/** Draws a line that breaks at gaps. @param {string} label @param {(number | undefined)[]} all */
export function spark(label, all) {
  const top = Math.max(...all.map((value) => value ?? 0)) || 1;
  const points = all.map((value, x) =>
    value === undefined ? '' : `${x},${40 - (36 * value) / top}`,
  );
  const line = points.map((point, x) => point && `${points[x - 1] ? 'L' : 'M'}${point}`);
  const ends = points.map((point, x) => (point && !points[x + 1] ? `M${point}h0` : ''));
  const stems = points.map((point, x) => `M${point || `${x},39`}V40`);
  return h(
    'svg.spark',
    { ...image(label), viewBox: `0 0 ${all.length - 1} 40`, preserveAspectRatio: 'none' },
    h('path.stems', { d: stems.join('') }),
    h('path', { d: line.join('') }),
    h('path.dots', { d: ends.join('') }),
  );
}

/** @param {number} regression */
export const change = (regression) =>
  `${percent(Math.abs(regression))} ${regression > 0 ? 'worse' : 'better'}`;

/**
 * Draws an estimate in its band, on an axis with zero and perhaps a limit.
 * @param {string} label @param {State} tone @param {number[]} axis Its two ends.
 * @param {{lower: number, estimate: number, upper: number, limit?: number}} values
 */
export function band(label, tone, [from, to], { lower, estimate, upper, limit }) {
  /** @param {number} value */
  const at = (value) => Math.max(0, Math.min(100, (100 * (value - from)) / (to - from)));
  return h(
    `span.iv.${tone}`,
    image(label),
    limit !== undefined && h('span.beyond', { style: `left: ${at(limit)}%` }),
    h('span.zero', { style: `left: ${at(0)}%` }),
    h('i.band', { style: `left: ${at(lower)}%; right: ${100 - at(upper)}%` }),
    h('i.estimate', { style: `left: ${at(estimate)}%` }),
  );
}

/** Returns an axis with zero in its middle. @param {{lower: number, upper: number}} range */
export function around({ lower, upper }) {
  const reach = 1.2 * Math.max(-lower, upper) || 1;
  return [-reach, reach];
}

/** @param {Interval} one @param {Interval[]} all They share the axis. @param {State} tone */
export function interval({ lower, regression, upper, maxRegression }, all, tone) {
  // One wide interval must not squeeze the limits of all others.
  const from = Math.max(-1, Math.min(-0.1, ...all.map((each) => each.lower)));
  const to = Math.max(
    0.2,
    ...all.flatMap((each) => [Math.min(each.upper, 1), 1.2 * each.maxRegression]),
  );
  return band(
    `${change(regression)}, between ${change(lower)} and ${change(upper)}, ` +
      `limit ${percent(maxRegression)}`,
    tone,
    [from, to],
    { lower, estimate: regression, upper, limit: maxRegression },
  );
}
