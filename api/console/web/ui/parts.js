// The small parts that pages are made of.

import { href } from '../lib/address.js';
import { h } from '../lib/dom.js';
import { relative } from '../lib/format.js';
import { may } from '../lib/state.js';

/** @param {State | 'halo' | 'find' | 'down'} name @param {string} [label] */
export const icon = (name, label) =>
  h(
    `svg.icon.${name}`,
    label ? { role: 'img', 'aria-label': label } : { 'aria-hidden': true },
    h('use', { href: `#icon-${name}` }),
  );

/** @param {State} state @param {Child[]} words */
export const status = (state, ...words) => h('span.st', icon(state), h('span', words));
/** @param {Child[]} words */
export const soft = (...words) => h('span.soft', words);
/** A second, smaller line. @param {Child[]} words */
export const note = (...words) => h('small.line', words);
/** @param {Child} text */
export const quote = (text) => text && h('q', { dir: 'auto' }, text);
/**
 * The server puts a command between backticks. A button takes its place if the console has one.
 * @param {string | undefined} text
 */
export const withCommands = (text) =>
  text
    ?.replace('run `halo resume` for it', 'press Resume on its page')
    .replace('until `halo freeze off`', 'until an admin lifts it')
    .split(/`(halo [^`]+)`/)
    .map((piece, i) => (i % 2 ? h('code', piece) : piece));
/** @param {string | undefined} hash */
export const digest = (hash) =>
  hash && h('code', { title: hash }, hash.replace('sha256:', '').slice(0, 6));

/** @param {string | undefined} at */
export function time(at, format = relative) {
  if (!at || !(Date.parse(at) > 0)) return soft('never');
  const exact = new Date(at).toISOString();
  const title = `${exact.slice(0, 19).replace('T', ' ')} UTC`;
  return h('time', { datetime: exact, title }, format(at));
}

/** @param {string} address @param {Child[]} words */
export const link = (address, ...words) => h('a', { href: address }, words);

/** Links to a detail page if the user may read it. @param {string} page @param {string} [id] */
export const named = (page, id, name = id) =>
  id && may('read') ? link(href(page, id), h('bdi', name)) : h('bdi', name);

/** Links to a URL from data only if it is http or https. @param {string} url @param {Child} text */
export const outside = (url, text) =>
  /^https?:\/\//i.test(url)
    ? h('a', { href: url, target: '_blank', rel: 'noopener noreferrer' }, text)
    : h('bdi', url);

/** @param {string | undefined} url */
export const pullRequest = (url) =>
  url && outside(url, `Pull request ${/\/(\d+)$/.exec(url)?.[1] ?? ''}`.trim());

/** @param {Child} title @param {Child} [sentence] @param {Child[]} actions */
export const head = (title, sentence, ...actions) =>
  h(
    'div.head',
    h('div', h('h1', { tabindex: -1 }, title), sentence && h('p', sentence)),
    actions.flat().some(Boolean) && h('div.acts', actions),
  );

/** The title of a detail page. @param {string} page @param {string} list @param {string} name */
export const under = (page, list, name) => [link(`#/${page}`, list), soft(' / '), h('bdi', name)];

/** @param {Child} title @param {Child} remark @param {Child[]} content */
export const part = (title, remark, ...content) =>
  h('section.part', h('header', h('h2', title), h('span', remark)), content);

/** @param {Child} main @param {Child} side */
export const columns = (main, side) => h('div.cols', h('div', main), h('div', side));

/** @param {State} state @param {Child} verdict @param {Child[]} words */
export const say = (state, verdict, ...words) =>
  h(`div.say.${state}`, icon(state), h('p', h('b', verdict), ' ', words));

/** @param {Child} what @param {Child[]} advice */
export const empty = (what, ...advice) => h('p.empty', h('b', what), advice);

/** Lists keys and values, without the empty ones. @param {Record<string, Child>} pairs */
export const facts = (pairs) =>
  h(
    'dl.kv',
    Object.entries(pairs).map(
      ([key, value]) => (value || value === 0) && [h('dt', key), h('dd', value)],
    ),
  );

/** @param {string} widths @param {Child[]} items @param {Child} [otherwise] */
export const rows = (widths, items, otherwise) =>
  items.some(Boolean) ? h('ul.rows', { style: `--cols: ${widths}` }, items) : otherwise;

/** @param {Status[]} events @param {Child} [otherwise] */
export const timeline = (events, otherwise) =>
  events.length
    ? h(
        'ol.tl',
        events.map(([state, words]) => h('li', icon(state), words)),
      )
    : otherwise;

/** @param {string} label @param {Child} control @param {string} [hint] */
export const field = (label, control, hint) =>
  h('label.field', h('span', label, hint && [' ', h('small', hint)]), control);

/** @param {Child} words */
export const mistake = (words) =>
  words && h('p.err', { role: 'alert', id: 'mistake' }, status('bad', words));
