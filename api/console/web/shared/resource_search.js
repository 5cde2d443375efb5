// Turns what the user types above the list of resources into a search of the API.

import { ApiError } from '../lib/api.js';
import { IDS_AT_ONCE } from './resource_owners.js';
import { readerAt } from './resource_past.js';

/**
 * Says whether the text is a part of a name, `OWNER/NAME` or an id. Other text is an expression of
 * the search language.
 * @param {string} text
 */
export const isName = (text) => /^([\w-]+\/)*[\w-]*$/.test(text.trim());

export const isId = (text = '') => /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(text.trim());

/** In a pattern, a bare `_` stands for any character. @param {string} name */
export const literally = (name) => name.replaceAll('_', '\\_');

/**
 * Returns the condition for the children of the resources with this path.
 * @param {string[]} path @param {Route['query']} query @returns {Promise<string>}
 */
async function belowOwner(path, query) {
  if (!path.length) return '';
  const name = path[path.length - 1];
  const search = `name ilike '${literally(name)}'${await belowOwner(path.slice(0, -1), query)}`;
  /** @type {Items<Resource>} */
  const { items, total = 0 } = await readerAt(query.as_of)('/api/hyperfleet/v1/resources', {
    search,
    tenant: query.tenant,
    fields: 'id',
    size: IDS_AT_ONCE,
  });
  if (total > items.length) {
    const why = `Too many resources are called ${name}. Name its owner too, or choose a tenant.`;
    throw new ApiError(why, new Response(null, { status: 400 }));
  }
  // The language has no empty list.
  return ` and owner_id in ${JSON.stringify(total ? items.map(({ id }) => id) : ['none'])}`;
}

/** @param {Route['query']} query */
export async function searchOf(query) {
  const text = query.q?.trim() ?? '';
  if (!text || !isName(text)) return text;
  if (isId(text)) return `id = '${text}' or name = '${text}'`;
  const path = text.split('/');
  const name = path.pop() ?? '';
  return `name ilike '%${literally(name)}%'${await belowOwner(path, query)}`;
}
