// Names the resources that a deletion takes with it, as far as the user may read them.

import { get } from '../lib/api.js';
import { count, number } from '../lib/format.js';
import { IDS_AT_ONCE } from './resource_owners.js';
import { kindName, pluralName, read } from './resources.js';

const NAMES_SHOWN = 8;

/**
 * @typedef {object} Children Those of one kind.
 * @property {Api['KindSummary']} kind
 * @property {Resource[]} items
 * @property {number} total
 * @property {boolean} isWhole If it is false, not all of their owners were read.
 */

/**
 * @param {string} owner The owners' kind. @param {Resource[]} owners @param {boolean} isWhole
 * @param {{kinds: Api['KindSummary'][], filter: string}} scope @returns {Promise<Children[]>}
 */
async function readBelow(owner, owners, isWhole, scope) {
  const search = `owner_id in ${JSON.stringify(owners.map(({ id }) => id))}${scope.filter}`;
  /** @param {Api['KindSummary']} kind */
  const readKind = async (kind) => {
    /** @type {Items<Resource>} */
    const { items, total = 0 } = await read(kind.path, {
      search,
      order: 'name asc',
      fields: 'id,name',
      size: IDS_AT_ONCE,
    });
    if (!total && isWhole) return [];
    const below = total
      ? await readBelow(kind.kind, items, isWhole && items.length === total, scope)
      : [];
    return [{ kind, items, total, isWhole }, ...below];
  };
  const used = scope.kinds.filter(({ parent, total }) => parent === owner && total > 0);
  return (await Promise.all(used.map(readKind))).flat();
}

/** @param {Children} children */
function childrenText({ kind, items, total, isWhole }) {
  if (!total) return `It may also own ${pluralName(kind)}.`;
  const names = items.slice(0, NAMES_SHOWN).map(({ name }) => name);
  const rest = total > names.length ? ` and ${number(total - names.length)} more` : '';
  const amount = count(total, kindName(kind.kind), pluralName(kind));
  const verb = total === 1 ? 'goes' : 'go';
  return `With it ${verb} ${isWhole ? '' : 'at least '}${amount}: ${names.join(', ')}${rest}.`;
}

/** Returns a sentence for each kind below the resource. @param {Resource} resource */
export async function readChildren(resource) {
  const { kinds } = await get('kinds');
  // Only a force-delete changes anything for children that are being deleted already.
  const filter = resource.deleted_time ? '' : ' and deleted_time is null';
  return (await readBelow(resource.kind, [resource], true, { kinds, filter })).map(childrenText);
}
