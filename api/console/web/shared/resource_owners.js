// Reads and names the owners of resources. A child's name is unique only below its owner.

import { href } from '../lib/address.js';
import { h } from '../lib/dom.js';
import { link } from '../ui/parts.js';
import { ROW_FIELDS, read } from './resources.js';

/** So many ids fit into one search. */
export const IDS_AT_ONCE = 50;

/**
 * The server leaves out those that the user may not read.
 * @param {string[]} ids @param {Reader} reader
 */
export async function readByIds(ids, reader = read) {
  /** @type {Promise<Items<Resource>>[]} */
  const pages = [];
  for (let i = 0; i < ids.length; i += IDS_AT_ONCE) {
    const search = `id in ${JSON.stringify(ids.slice(i, i + IDS_AT_ONCE))}`;
    pages.push(
      reader('/api/hyperfleet/v1/resources', { search, fields: ROW_FIELDS, size: IDS_AT_ONCE }),
    );
  }
  return (await Promise.all(pages)).flatMap((page) => page.items);
}

/**
 * The result also has the resources themselves.
 * @param {Resource[]} resources @param {Reader} reader @returns {Promise<Owners>}
 */
export async function loadOwners(resources, reader = read) {
  /** @type {Owners} */
  const known = new Map();
  for (let level = resources; level.length > 0; ) {
    level.forEach((one) => known.set(one.id, one));
    const ids = new Set(level.flatMap((one) => one.owner_references?.id ?? []));
    const unknown = [...ids].filter((id) => !known.has(id));
    level = await readByIds(unknown, reader);
  }
  return known;
}

/**
 * The topmost owner comes first.
 * @param {Resource} resource @param {Owners} owners @returns {Resource[]}
 */
export function ownersOf(resource, owners) {
  const owner = owners.get(resource.owner_references?.id ?? '');
  return owner ? [...ownersOf(owner, owners), owner] : [];
}

/** @param {Resource} resource @param {Owners} owners */
export const ownerPath = (resource, owners) =>
  ownersOf(resource, owners)
    .map(({ name }) => name)
    .join('/');

/** Gives `OWNER/NAME`, as `halo` does. @param {Resource} resource @param {Owners} owners */
export const pathOf = (resource, owners) =>
  [ownerPath(resource, owners), resource.name].filter(Boolean).join('/');

/**
 * An owner that the user may not read appears with its id.
 * @param {Resource} resource @param {Owners} owners @param {string} [point]
 */
export function ownerLinks(resource, owners, point) {
  const { owner_references: owner } = resource;
  const chain = ownersOf(resource, owners);
  if (!chain.length) return owner && [`${owner.kind} `, h('code', owner.id)];
  return chain.map(({ id, name }, i) => [
    i > 0 && '/',
    link(href('resources', id, { as_of: point }), name),
  ]);
}
