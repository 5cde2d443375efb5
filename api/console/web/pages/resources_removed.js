// The list of a kind's removed resources, the newest removal first.

import { href } from '../lib/address.js';
import { loadOwners, ownerLinks } from '../shared/resource_owners.js';
import { kindFilter } from '../shared/resource_scope.js';
import { RESOURCE, pluralName, read } from '../shared/resources.js';
import {
  creatableTenants,
  mayRead,
  parseTenant,
  tenantChoice,
  tenantNote,
} from '../shared/tenants.js';
import { loadPaged, paged } from '../ui/paging.js';
import { empty, head, link, time, under } from '../ui/parts.js';
import { table } from '../ui/table.js';

const REMOVED = '/api/hyperfleet/v1/resources/removed';

/** @param {string} id */
async function readLastState(id) {
  /** @type {Items<Revision>} */
  const { items } = await read(`${RESOURCE}/history`, { id, limit: 2 });
  return items.find(({ resource }) => resource)?.resource ?? [];
}

/**
 * A child is often removed together with its owner, which only its history then names.
 * @param {Resource[]} resources @returns {Promise<Owners>}
 */
async function loadRemovedOwners(resources) {
  const owners = await loadOwners(resources);
  const missing = resources.flatMap(({ owner_references: owner, tenancy }) =>
    owner && !owners.has(owner.id) && mayRead({ kind: owner.kind, tenancy }) ? owner.id : [],
  );
  const asked = await Promise.allSettled([...new Set(missing)].map(readLastState));
  // An owner that cannot be read appears with its id.
  const found = asked.flatMap((one) => (one.status === 'fulfilled' ? one.value : []));
  return found.length ? new Map([...owners, ...(await loadRemovedOwners(found))]) : owners;
}

/** @param {ResourceScope} scope @returns {Promise<View>} */
export async function loadRemoved({ kind, tenant, known }) {
  const list = await loadPaged(
    'removed',
    async (limit, cursor) => {
      const params = { kind: kindFilter(kind), tenant, limit: Math.min(limit, 100), cursor };
      /** @type {Items<Revision & {resource: Resource}>} */
      const { items, next } = await read(REMOVED, params);
      return { rows: items, next };
    },
    ({ resource }) => resource.id,
  );
  const owners = await loadRemovedOwners(list.rows.map(({ resource }) => resource));
  const mayRestore = creatableTenants(kind.kind, parseTenant(tenant)).length > 0;
  return () => [
    head(
      under(
        href('resources', '', { kind: kind.kind, tenant }).slice(2),
        'Resources',
        `Removed ${pluralName(kind)}`,
      ),
      `Open one to see its history${mayRestore ? ' and to restore it' : ''}.`,
      tenantChoice(known, tenant),
    ),
    paged(
      list,
      table(
        list.rows,
        [
          {
            title: 'Name',
            cell: ({ resource }) => [
              link(href('resources', resource.id), resource.name),
              tenantNote(resource),
            ],
          },
          !kindFilter(kind) && { title: 'Kind', cell: ({ resource }) => resource.kind },
          list.rows.some(({ resource }) => resource.owner_references) && {
            title: 'Owner',
            cell: ({ resource }) => ownerLinks(resource, owners),
          },
          { title: 'Deleted by', cell: ({ resource, actor }) => resource.deleted_by ?? actor },
          { title: 'Removed', look: 'num', cell: (row) => time(row.time) },
        ],
        { keyOf: list.keyOf, otherwise: empty(`The journal has no removed ${pluralName(kind)}.`) },
      ),
      'Show older',
    ),
  ];
}
