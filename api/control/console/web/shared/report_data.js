// Shows the `data` of adapters' reports.

import { h } from '../lib/dom.js';
import { copyable } from '../ui/buttons.js';
import { part } from '../ui/parts.js';

/** The server masks these names in the records of a stream by default (schemas/mask.cc). */
const SENSITIVE = [
  /password|passphrase|secret|token|kubeconfig/i,
  /(api|private|access|account|ssh|signing|encryption)key/i,
];

/** @param {string} name @param {unknown} value */
const mask = (name, value) =>
  SENSITIVE.some((words) => words.test(name.replace(/[_-]/g, ''))) ? '***' : value;

/** @param {AdapterReport} report */
export function reportData({ adapter, data, observed_generation: generation }) {
  if (!data || !Object.keys(data).length) return null;
  const masked = JSON.stringify(data, mask, 2);
  const whole = JSON.stringify(data, null, 2);
  return part(
    ['Data from ', h('bdi', adapter)],
    `Generation ${generation}`,
    copyable(masked),
    // The key closes it when other data takes its place.
    masked !== whole && h('details', { key: whole }, h('summary', 'Show secrets'), copyable(whole)),
  );
}
