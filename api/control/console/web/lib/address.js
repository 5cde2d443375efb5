// Addresses have the form `#/page/id?query`. Filters and sorting live in the query.

import { refresh } from './state.js';

/** Leaves out empty values. @param {Params} params */
export function queryString(params) {
  const given = Object.entries(params).filter(([, value]) => value !== undefined && value !== '');
  return given.length ? `?${new URLSearchParams(given.map(([k, v]) => [k, String(v)]))}` : '';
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
