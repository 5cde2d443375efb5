// Shows a resource below its owners, with its children, targets and referrers.

import { href } from '../lib/address.js';
import { h } from '../lib/dom.js';
import { capital, count, lastLine, tenantText } from '../lib/format.js';
import { paged } from '../ui/paging.js';
import { link, part, quote, soft, status } from '../ui/parts.js';
import { deletionNote } from './resource_deletion.js';
import { pathOf } from './resource_owners.js';
import { childSearch } from './resource_tree.js';
import { kindName, pluralName, resourceState } from './resources.js';
import { tenantOf } from './tenants.js';

/** @typedef {import('./resource_tree.js').Member} Member */
/** @typedef {import('./resource_tree.js').Tree & {point?: string}} Shown */

/** @param {Member} member @param {Shown} tree @param {string} name @param {Child} remark */
function twig(member, { self, point }, name, remark) {
  const { id, tenancy, waits = [] } = member;
  const cause = waits.find((one) => one.state === 'failed') ?? waits.find((one) => one.notYet);
  const isForeign = tenantText(tenancy) !== tenantText(self.tenancy);
  return h(
    'div.twig',
    h(
      'div',
      member === self ? h('b', name) : link(href('resources', id, { as_of: point }), name),
      ' ',
      h('small', remark, isForeign && [remark && ', ', tenantOf(member)]),
    ),
    h(
      'div',
      status(...resourceState(member, waits, Boolean(point))),
      deletionNote(member),
      member !== self && cause?.message && h('small.line.brief', quote(lastLine(cause.message))),
    ),
  );
}

/** A child's place in the tree names its owner. @param {Member} member @param {Shown} tree */
const nameIn = (member, tree, isChild = false) =>
  isChild ? member.name : pathOf(member, tree.owners);

/** @param {Member} child @param {Shown} tree */
function belowChild({ id, below = [] }, tree) {
  const items = below.flatMap(({ kind, type, rows, matched = 0 }) => {
    const [one, many] = [kindName(kind.kind), pluralName(kind)];
    const remark = type ? `${one} that refers to it` : one;
    const rest = count(matched - rows.length, `more ${one}`, `more ${many}`);
    return [
      ...rows.map((row) => h('li', twig(row, tree, nameIn(row, tree, !type), remark))),
      matched > rows.length && h('li', h('div.twig', link(href('resources', id), rest))),
    ];
  });
  return items.some(Boolean) && h('ul', items);
}

/** @param {import('./resource_tree.js').Branch} branch @param {Shown} tree */
function branchOf({ kind, type, list, isCut }, tree) {
  const { self, point } = tree;
  const title = capital(pluralName(kind));
  const all = href('resources', '', { kind: kind.kind, q: childSearch(self.id), as_of: point });
  const items = list.rows.map((row) =>
    h('li', { key: row.id }, twig(row, tree, nameIn(row, tree, !type), ''), belowChild(row, tree)),
  );
  return [
    h(
      'h3',
      type
        ? [`${title} that refer to ${self.name} in `, h('code', type)]
        : link(all, `${title} of ${self.name}`),
    ),
    paged(list, h('ul', items)),
    isCut && h('p.more', `Open one of these ${pluralName(kind)} to see all that belongs to it.`),
  ];
}

/** @param {Shown['targets'][number]} targets @param {Shown} tree */
function targetsOf({ type, list }, tree) {
  const items = list.rows.map(({ id, kind, member }) =>
    h(
      'li',
      { key: id },
      member
        ? twig(member, tree, nameIn(member, tree), kindName(kind))
        : h('div.twig', soft(`You may not read this ${kindName(kind)}.`)),
    ),
  );
  return [
    h('h3', `What ${tree.self.name} refers to in `, h('code', type)),
    paged(list, h('ul', items)),
  ];
}

/** @param {import('./resource_tree.js').Tree} loaded @param {string} [point] It shows the past. */
export function treePart(loaded, point) {
  const tree = { ...loaded, point };
  const { self, above } = tree;
  const groups = [
    ...tree.targets.filter(({ list }) => list.matched).map((one) => targetsOf(one, tree)),
    ...tree.branches.filter(({ list }) => list.matched).map((one) => branchOf(one, tree)),
  ];
  if (!above.length && !groups.length) return null;
  /** @type {Child} */
  let content = [twig(self, tree, self.name, `this ${kindName(self.kind)}`), groups];
  for (const owner of above.toReversed()) {
    const remark = `${kindName(owner.kind)} that owns it`;
    content = [twig(owner, tree, owner.name, remark), h('ul', h('li', content))];
  }
  return part('Related resources', null, h('div.tree', content));
}
