// The dialogs of resources say all that they will do, and do it only to what they showed.

import assert from 'node:assert/strict';

import { CLUSTERS } from './company.mjs';
import { TOKEN, as, bearer, forManyTests } from './server.mjs';
import { picture, serveTeams, visit } from './teams.mjs';

const POLICY = `kind: Halos
org: acme
identity:
  adminGroups: [admin]
  teams:
    - {groups: [paula, script], role: editor, tenant: {team: pay}}
    - {groups: [kim], role: editor, tenant: {team: pay}, kinds: [Cluster]}
`;

let shared;
/** The tests share one server, and each has resources of its own. */
const teams = async () => (await (shared ??= forManyTests(() => serveTeams(POLICY)))).server;

const create = (server, name, { spec = {}, path = CLUSTERS, kind = 'Cluster', by } = {}) =>
  server.call(path, { kind, name, spec, tenancy: { team: 'pay' } }, by);
const patch = (server, { href }, spec, by = bearer(TOKEN)) =>
  server.call(href, { spec }, by, 'PATCH');
const remove = (server, { href }, by = bearer(TOKEN)) => server.call(href, undefined, by, 'DELETE');

async function show(server, user, { id }) {
  const tab = await visit(server, user, `resources/${id}`);
  tab.expected = /409|412/;
  return tab;
}

export async function AnUndoCountsAndListsAllAndWantsItsDeletionsTyped() {
  const server = await teams();
  const by = as('script');
  const many = (prefix, length, options) =>
    Promise.all(Array.from({ length }, (_, i) => create(server, `${prefix}-${i}`, options)));
  const [gone, ...edited] = await many('old', 23);
  for (const one of edited) await patch(server, one, { size: 0 }, by);
  await remove(server, gone, by);
  const made = await many('new', 25, { by });
  await patch(server, edited[1], { size: 3 });

  const tab = await show(server, 'paula', edited[0]);
  await tab.press('Undo from here…', tab.page.locator('.tl li').first());
  await tab.has('#effects');
  assert.deepEqual((await tab.texts('#effects b')).sort(), [
    '1 resource will be left out for a conflict.',
    '1 resource will be restored.',
    '21 resources will be reverted.',
    '25 resources will be deleted.',
  ]);
  const lines = [];
  for (const place of ['1 to 20', '21 to 40', '41 to 48']) {
    await tab.sees(`${place} of 48`, 'dialog');
    lines.push(...(await tab.texts('.plan li')));
    if (lines.length === 40) await tab.assertLooksRight('undo-plan');
    if (lines.length < 48) await tab.press('Next');
  }
  assert.equal(new Set(lines).size, 48);
  assert.match(lines.at(-1), /stays: root changed it at \d+ \w+ \d{4}, \d\d:\d\d:\d\d \S+\.$/);
  assert.ok(lines.slice(0, 25).every((line) => /new-.* will be deleted/.test(line)));

  await tab.fill('Reason', 'The script was wrong.');
  await tab.press('Undo 47 changes');
  await tab.has('[name=typed][aria-invalid]');
  assert.equal((await server.call(made[0].href)).deleted_time, undefined);
  await patch(server, made[1], { size: 1 });
  await tab.fill('Type delete 25', 'delete 25');
  await tab.press('Undo 47 changes');
  await tab.sees(/The undo left 2 resources out.*new-1 \(team=pay\) stays: root changed/, 'dialog');
  await tab.loses('Type delete 25', 'dialog');
  await tab.assertLooksRight('undo-left');
  await tab.sees('Halo took back 46 changes and left 2 conflicts.', '.toast');
  assert.ok((await server.call(made[0].href)).deleted_time);
  assert.equal((await server.call(made[1].href)).deleted_time, undefined);
}

export async function AMergeKeepsBothEditsOrAsks() {
  const server = await teams();
  const pools = (...sizes) => sizes.map((size, i) => ({ name: `pool-${i}`, size }));
  const cluster = await create(server, 'merged', { spec: { pools: pools(1, 1) } });
  const stored = async () => (await server.call(cluster.href)).spec;
  const tab = await show(server, 'paula', cluster);
  async function collide(mine, theirs) {
    await tab.press('Edit…');
    await tab.fill('Spec', JSON.stringify(mine));
    await tab.fill('Reason', 'It is busy.');
    await patch(server, cluster, theirs);
    await tab.press('Save');
    await tab.sees('Nothing was saved', '#mistake');
  }

  await collide({ pools: pools(1, 3) }, { pools: pools(2, 1) });
  await tab.answer({}, 'Save');
  assert.deepEqual(await stored(), { pools: pools(2, 3) });

  // They turn the list around, so a merge by place would resize the wrong pool.
  const theirs = { pools: pools(2, 3).reverse(), zone: 'b', theirs: 1 };
  await collide({ pools: pools(9, 3), zone: 'a', mine: 1 }, theirs);
  const conflict = (place) => tab.page.getByRole('group', { name: `You both changed ${place}` });
  await conflict('spec.zone').getByLabel('Keep mine').check();
  await tab.press('Save');
  await tab.has('.conflict input:focus:invalid');
  await tab.assertLooksRight('conflict');
  assert.deepEqual(await stored(), theirs);
  await conflict('spec.pools').getByLabel('Take theirs').check();
  await tab.answer({}, 'Save');
  assert.deepEqual(await stored(), { ...theirs, zone: 'a', mine: 1 });
}

export async function ADeletionNamesTheChildrenAndAChildNamesItsOwner() {
  const server = await teams();
  const cluster = await create(server, 'family');
  const below = { path: `${cluster.href}/nodepools`, kind: 'NodePool' };
  const pool = await create(server, 'workers', below);
  const tab = await show(server, 'paula', cluster);
  const answers = { Reason: 'It is unused.', 'to confirm': 'family' };
  await tab.press('Delete…');
  await tab.sees('With it goes 1 node pool: workers.', '#effects');
  await create(server, 'batch', below);
  for (const [label, value] of Object.entries(answers)) await tab.fill(label, value);
  await tab.press('Delete the cluster');
  await tab.sees(/Nothing was done.*With it go 2 node pools: batch, workers/, '#mistake');
  await tab.assertLooksRight('deletion');
  await tab.press('Close');
  const confined = await show(server, 'kim', cluster);
  await confined.press('Delete…');
  await confined.sees('With it go 2 resources that you may not read.', '#effects');
  await confined.loses('workers', 'dialog');
  await picture(confined, 'hidden-children');
  await confined.page.close();
  await tab.press('Delete…');
  await tab.sees('2 node pools', '#effects');
  await tab.loses('may not read', 'dialog');
  await tab.answer(answers, 'Delete the cluster');

  const admin = await show(server, 'admin', cluster);
  await admin.press('Force-delete…');
  await admin.sees('With it go 2 node pools: batch, workers.', '#effects');
  // An open page may ask for the cluster or its reports just after the removal.
  tab.expected = admin.expected = /404|409|412/;
  await admin.answer(answers, 'Force-delete the cluster');

  await (await tab.go(`resources/${pool.id}`)).sees('Removed', '.head');
  await tab.press('Restore…');
  await tab.sees('workers belongs to the cluster family, which is deleted.', 'dialog');
  await picture(tab, 'restore-child');
  await tab.answer({}, 'Open family');
  await tab.sees('family', 'h1');
  await tab.press('Restore…');
  await tab.answer({ Reason: 'It is used.' }, 'Restore the cluster');
  assert.equal((await server.call(pool.href)).deleted_time, undefined);
}

export async function ADialogLeavesANewerVersionAlone() {
  const server = await teams();
  const cluster = await create(server, 'moving', { spec: { size: 1 } });
  await patch(server, cluster, { size: 2 });
  const resize = (size) => () => patch(server, cluster, { size });
  async function deleteAnew() {
    await server.call(`${cluster.href}/restore`, {});
    await remove(server, cluster);
  }
  const tab = await show(server, 'admin', cluster);
  for (const [button, confirm, meanwhile, news] of [
    ['Revert to this…', 'Revert it', resize(3), /edited by root.*spec.size 2 → 3/],
    ['Delete…', 'Delete the cluster', () => remove(server, cluster), 'deleted by root'],
    ['Restore…', 'Restore the cluster', deleteAnew, 'deleted by root'],
    ['Force-delete…', 'Force-delete the cluster', deleteAnew, 'deleted by root'],
  ]) {
    await tab.page.reload();
    await tab.press(button);
    await tab.fill('Reason', 'It is due.');
    if (/delete/i.test(button)) await tab.fill('to confirm', 'moving');
    await meanwhile();
    await tab.press(confirm);
    await tab.sees(news, '#mistake');
    const [newest] = (await server.call(`${cluster.href}/history`)).items;
    assert.equal(newest.actor, 'root');
    await tab.press('Close');
  }
}

export async function ANewResourceGetsLabels() {
  const server = await teams();
  const tab = await visit(server, 'paula', 'resources?kind=Cluster');
  await tab.press('Create cluster…');
  await tab.fill('Name', 'labelled');
  await tab.fill('Labels', 'tier');
  await tab.press('Create the cluster');
  await tab.sees('Line 1 of the labels is not key=value.', '#mistake');
  await picture(tab, 'create');
  await tab.answer({ Labels: 'tier=gold\nzone=b' }, 'Create the cluster');
  const { items } = await server.call(`${CLUSTERS}?search=name='labelled'`);
  assert.deepEqual(items[0].labels, { tier: 'gold', zone: 'b' });
}
