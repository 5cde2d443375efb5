// What the overview and the page of replicas both say about a replica.

import { h } from '../lib/dom.js';
import { some } from '../lib/format.js';

/** @typedef {Pick<Api['Replica'], 'name' | 'host' | 'missingStreams'>} Named */

/** Replicas can share a host. The end of a name is random. @param {Named} replica */
export const shortName = ({ host, name }) => [
  host && [h('bdi', host), ' '],
  h('code', { title: name }, name.slice(-6)),
];

/** @param {Named} replica */
export const notServed = ({ missingStreams: missing }) =>
  `It does not serve the ${missing.length === 1 ? 'stream' : 'streams'} ${some(missing, 3)}.`;

export const UNREADY_ADVICE = 'Restart no other replica until you have found the cause in the log.';
