// Reads kinds, and has the parts that both of their pages show.

import { href } from '../lib/address.js';
import { h } from '../lib/dom.js';
import { some } from '../lib/format.js';
import { link, say } from '../ui/parts.js';
import { read } from './resources.js';

export const KIND = 'kinds/{kind}';
export const SOURCES = { file: 'Configuration', journal: 'Journal' };

/** @typedef {Api['KindDefinition'] & {secrets?: Mask}} MaskedDefinition */

/** @param {string} kind @returns {Promise<MaskedDefinition>} */
export const readKind = (kind) => read(KIND, { kind });

/** @param {Api['KindDefinition']} definition */
export const writablePart = (definition) =>
  Object.fromEntries(
    Object.entries(definition).filter(([key]) => key !== 'status' && key !== 'secrets'),
  );

/** It has the real values of secrets. @param {Api['KindDefinition']} definition */
export const definitionText = (definition) => JSON.stringify(writablePart(definition), null, 2);

/** @param {string | undefined} name @param {Api['KindSummary'][]} readable */
export const kindLink = (name, readable) =>
  readable.some(({ kind }) => kind === name) ? link(href('kinds', name), h('bdi', name)) : name;

/** @param {string[]} names */
export const differingFiles = (names = []) =>
  names.length > 0 &&
  say(
    'warn',
    `The replicas' configuration files differ in ${some(names)}.`,
    'No kind can change until they agree.',
  );
