// Turns what the user types above the list of resources into a search of the API.

import { ApiError } from '../lib/api.js';
import { tenantText } from '../lib/format.js';
import { IDS_AT_ONCE } from './resource_owners.js';
import { readerAt } from './resource_past.js';
import { ROW_FIELDS, read } from './resources.js';
import { mayChoose } from './tenants.js';

const RESOURCES = '/api/hyperfleet/v1/resources';
/** The language has no empty list. */
const NO_IDS = '["none"]';
/** Titles and toasts name a resource in this form: `orders/shop (team=pay)`. */
const WITH_TENANT = /^(?!not )([\w/-]+) \(([^\s()']+=[^\s()']+)\)$/i;

/**
 * Says whether the text is a part of a name, `OWNER/NAME`, a name with its tenant, or an id. Other
 * text is an expression of the search language.
 * @param {string} text
 */
export const isName = (text) =>
  /^([\w-]+\/)*[\w-]*$/.test(text.trim()) || WITH_TENANT.test(text.trim());

const isId = (text = '') => /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(text.trim());

/**
 * Says whether the text names something that the list of this kind may not have. An id does not
 * tell the user its kind, and `OWNER/NAME` is never of a kind without owners.
 * @param {Api['KindSummary'] | undefined} kind
 */
export const needsAllKinds = (kind, text = '') =>
  isId(text) || (isName(text) && text.includes('/') && !kind?.parent);

/** In a pattern, a bare `_` stands for any character. @param {string} name */
export const literally = (name) => name.replaceAll('_', '\\_');

/**
 * Returns the ids of the resources with this path, as a list of the search language.
 * @param {string[]} path @param {Route['query']} query @returns {Promise<string>}
 */
async function idsOf(path, query) {
  const name = path[path.length - 1];
  const search = `name ilike '${literally(name)}'${await belowOwner(path.slice(0, -1), query)}`;
  /** @type {Items<Resource>} */
  const { items, total = 0 } = await readerAt(query.as_of)(RESOURCES, {
    search,
    tenant: query.tenant,
    fields: 'id',
    size: IDS_AT_ONCE,
  });
  if (total > items.length) {
    const why = `Too many resources are called ${name}. Name its owner too, or choose a tenant.`;
    throw new ApiError(why, new Response(null, { status: 400 }));
  }
  return total ? JSON.stringify(items.map(({ id }) => id)) : NO_IDS;
}

/** @param {string[]} path @param {Route['query']} query */
const belowOwner = async (path, query) =>
  path.length ? ` and owner_id in ${await idsOf(path, query)}` : '';

/** @param {Route['query']} query */
export async function searchOf(query) {
  const text = query.q?.trim() ?? '';
  if (!text || !isName(text)) return text;
  if (isId(text)) return `id = '${text}' or name = '${text}'`;
  const [, whole, tenant] = WITH_TENANT.exec(text) ?? [];
  if (tenant) {
    const ids = mayChoose(tenant) ? await idsOf(whole.split('/'), { ...query, tenant }) : NO_IDS;
    return `id in ${ids}`;
  }
  const path = text.split('/');
  const name = path.pop() ?? '';
  return `name ilike '%${literally(name)}%'${await belowOwner(path, query)}`;
}

/**
 * Answers the top bar for `OWNER/NAME` and `NAME (TENANT)`, which its own route does not know.
 * @param {string} q @returns {Promise<{results: Api['SearchResult'][], complete: boolean}>}
 */
export async function findByFullName(q) {
  /** @type {Items<Resource>} */
  const { items, total = 0 } = isName(q)
    ? await read(RESOURCES, { search: await searchOf({ q }), fields: ROW_FIELDS, size: 5 })
    : { items: [] };
  return {
    results: items.map(({ id, name, kind, tenancy }) => ({
      type: 'resource',
      id,
      name,
      detail: kind,
      tenancy: tenantText(tenancy) ? tenancy : undefined,
    })),
    complete: total <= items.length,
  };
}
