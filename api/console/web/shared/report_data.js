// Shows the `data` of adapters' reports.

import { h } from '../lib/dom.js';
import { part } from '../ui/parts.js';
import { maskOf, maskedJson } from './secrets.js';

/** @param {AdapterReport} report */
export function reportData(report) {
  const { adapter, data, observed_generation: generation } = report;
  if (!data || !Object.keys(data).length) return null;
  return part(
    ['Data from ', h('bdi', adapter)],
    `Generation ${generation}`,
    maskedJson(data, maskOf(report, 'data')),
  );
}
