// Addresses have the form `#/page/id?query`. Filters and sorting live in the query.

import { refresh } from './state.js';

/** The path under which the browser reaches the server: `/halo`, or nothing. */
export const ROOT = new URL('../..', import.meta.url).pathname.slice(0, -1);

/** Leaves out empty values, and repeats the name of a list. @param {Params} params */
export function queryString(params) {
  const given = Object.entries(params)
    .flatMap(([name, value]) => [value].flat().map((item) => [name, String(item ?? '')]))
    .filter(([, value]) => value !== '');
  return given.length ? `?${new URLSearchParams(given)}` : '';
}

/** @param {string} text */
function decode(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** @returns {Route} */
export function currentRoute() {
  const [, page, id, query] = /^#?\/?([^/?]*)\/?([^?]*)(.*)/.exec(location.hash) ?? [];
  return { page, id: decode(id), query: Object.fromEntries(new URLSearchParams(query)) };
}

/** @param {string} page @param {Params} query */
export const href = (page, id = '', query = {}) =>
  `#/${page}${id && `/${encodeURIComponent(id)}`}${queryString(query)}`;

/** Returns the current address with other values in its query. @param {Params} changes */
export function here(changes) {
  const { page, id, query } = currentRoute();
  return href(page, id, { ...query, ...changes });
}

/** Changes the query without a new entry in the history. @param {Params} changes */
export function setQuery(changes) {
  history.replaceState(history.state, '', here(changes));
  refresh();
}
