// The console for the members of teams, and for their admin. Any 403 fails a test.

import assert from 'node:assert/strict';
import { renameSync, writeFileSync } from 'node:fs';

import { CLUSTERS } from './company.mjs';
import { TOKEN, bearer } from './server.mjs';
import { picture, serveTeams, visit } from './teams.mjs';

const POLICY = `kind: Halos
org: acme
identity:
  adminGroups: [admin]
  teams:
    - {groups: [paula, mia, bo], role: editor, tenant: {team: pay}}
    - {groups: [bo], role: editor, tenant: {team: web}}
    - {groups: [mia], role: viewer, tenant: {team: web}}
    - {groups: [kim], role: viewer, tenant: {team: web}, kinds: [NodePool]}
`;
const ACTIONS = 'main :is(.head button, .tl button, .tl a, .picker)';
const TENANTS = 'tbody th small';

/** Each team has the cluster `main` with the node pool `workers`, and has removed `old`. */
async function twoTeams() {
  const { server, policy } = await serveTeams(POLICY);
  const send = (method, path, body) => server.call(path, body, bearer(TOKEN), method);
  const create = (team, name, path = CLUSTERS, kind = 'Cluster') =>
    server.call(path, { kind, name, spec: { size: 1 }, tenancy: { team } });
  async function fill(team) {
    const [main, old] = [await create(team, 'main'), await create(team, 'old')];
    const pool = await create(team, 'workers', `${main.href}/nodepools`, 'NodePool');
    await send('DELETE', old.href);
    await server.call(`${old.href}/force-delete`, { reason: 'Nobody uses it.' });
    await send('PATCH', main.href, { spec: { size: 2 } });
    return { main, old, pool };
  }
  return { server, policy, send, create, pay: await fill('pay'), web: await fill('web') };
}

export async function AnEditorChangesHerResourcesAndTakesThatBack() {
  const { server, create, pay, web } = await twoTeams();
  const tab = await visit(server, 'paula', 'resources');
  await tab.sees('Your grants: editor in team=pay.');
  assert.deepEqual(await tab.texts('#nav a'), [
    'Overview',
    'Resources',
    'My tools',
    'My assignment',
  ]);
  assert.deepEqual(await tab.texts(TENANTS), ['team=pay']);
  await tab.follow('Kinds');
  await tab.follow('Cluster');
  await tab.sees('Configuration', '.kv');
  assert.deepEqual(await tab.texts(ACTIONS), []);
  await tab.go('resources');
  await create('web', 'theirs');
  await create('pay', 'stray');
  await tab.sees('You see 2 clusters');
  await tab.press('Create cluster…');
  await tab.answer({ Name: 'mine' }, 'Create the cluster');
  await tab.sees('mine (team=pay) is created.', '.toast');

  await tab.page.fill('#search', 'main');
  await tab.sees('team=pay', '#found li:only-child');
  await picture(tab, 'member-search');
  await tab.keys('Enter');
  await tab.press('Undo from here…', tab.page.locator('.tl li').first());
  await tab.sees('The cluster stray (team=pay) will be deleted.', 'dialog');
  await picture(tab, 'member-undo');
  await tab.answer({ Reason: 'It was wrong.', 'to confirm': 'delete 1' }, 'Undo 2 changes');
  await tab.sees('spec.size 2 → 1');
  assert.deepEqual((await server.call(web.main.href)).spec, { size: 2 });
  await tab.press('Edit…');
  await tab.answer({ Spec: '{"size": 5}', Reason: 'It is busy.' }, 'Save');
  await tab.sees('spec.size 1 → 5');
  await tab.press('Revert to this…', tab.page.locator('.tl li').last());
  await tab.answer({ Reason: 'It is calm.' }, 'Revert it');
  await tab.sees('Reverted to generation 1 by paula');
  await picture(tab, 'member-resource');
  await tab.press('Delete…');
  await tab.answer({ Reason: 'It is done.', 'Type main': 'main' }, 'Delete the cluster');
  await tab.sees('Deleting');
  assert.deepEqual(await tab.texts('.head .btn, .tl a'), ['Restore…']);

  await (await tab.go('resources')).follow('Removed clusters');
  await tab.sees('old', 'tbody tr:only-child');
  await picture(tab, 'member-removed');
  await tab.follow('old');
  await tab.sees(/Last spec.*"size": 1/s);
  await tab.assertLooksRight('removed-spec');
  await tab.press('Restore…');
  await tab.answer({ Reason: 'We need it.' }, 'Restore the cluster');
  assert.equal((await server.call(pay.old.href)).deleted_time, undefined);

  for (const [address, text] of [
    ['kiosk', 'You have no devices.'],
    ['debug', 'paula@example.com'],
    ['audit', /This page needs the role auditor.*Ask an administrator for the role/],
    ['resources?as_of=1', 'Earlier states need the role admin.'],
    ['resources?tenant=team=web', 'team=web is not one of your tenants.'],
    ['resources?tenant=größe', 'größe is not one of your tenants.'],
  ]) {
    await (await tab.go(address)).sees(text);
    await picture(tab, `member-${address.replace(/\W+/g, '-')}`);
  }
}

export async function EachButtonFollowsTheGrantOfItsTenantAndKind() {
  const { server, policy, web } = await twoTeams();
  const mia = await visit(server, 'mia', 'resources');
  await mia.sees('Create cluster…');
  await mia.assertLooksRight('member-list');
  await mia.press('mia');
  await mia.sees('Viewer in team=web', '#me');
  await picture(mia, 'member-grants');
  for (const { id } of [web.main, web.old]) {
    await (await mia.go(`resources/${id}`)).sees('(team=web)', 'h1');
    assert.deepEqual(await mia.texts(ACTIONS), []);
  }
  await (await mia.go('resources')).page.getByLabel('tenant').selectOption('team=web');
  await mia.sees('You see 1 cluster in team=web');
  assert.deepEqual(await mia.texts(`${ACTIONS}, ${TENANTS}`), ['team=web']);
  await mia.follow('Node pools 1');
  await mia.sees('You see 1 node pool in team=web');
  await mia.go(`resources/${web.pool.id}`);
  await mia.page.click('h1 a');
  await mia.sees('You see 1 node pool in team=web');
  writeFileSync(`${server.folder}/next`, POLICY.replace('[mia]', '[nobody]'));
  renameSync(`${server.folder}/next`, `${policy}/halos.yaml`);

  const kim = await visit(server, 'kim', 'resources');
  assert.deepEqual(await kim.texts('.tabs a'), ['Node pools 1']);
  await kim.follow('workers');
  await kim.sees(`Cluster ${web.main.id}`, '.preview');
  assert.deepEqual(await kim.texts(ACTIONS), []);
  await picture(kim, 'member-kinds');

  const bo = await visit(server, 'bo', 'resources');
  await bo.press('Create cluster…');
  await bo.has('dialog select:invalid');
  await bo.page.selectOption('dialog select', 'team=web');
  await picture(bo, 'member-create');
  await bo.answer({ 'Tenant: stage': 'test', Name: 'shop' }, 'Create the cluster');
  await bo.follow('shop (stage=test,team=web)');
  await bo.press('Create node pool…');
  await bo.answer({ Name: 'gpu' }, 'Create the node pool');
  await (await bo.go('resources?kind=NodePool')).sees(/gpu.*stage=test,team=web/, 'tbody tr');
  await mia.sees('team=web is not one of your tenants.');
}

/** The list and the top bar find a resource by each name that the console shows. */
async function searchByFullNames(tab, create, web) {
  const other = await create('web', 'main-2');
  await create('web', 'workers', `${other.href}/nodepools`, 'NodePool');
  for (const [kind, text, owners] of [
    ['NodePool', 'main/workers', ['main', 'main']],
    ['NodePool', 'main-2/work', ['main-2']],
    ['NodePool', 'nobody/workers', []],
    ['NodePool', 'main/workers (team=web)', ['main']],
    ['NodePool', 'main/workers (planet=mars)', []],
    ['Cluster', 'main-2/workers', ['main-2']],
    ['Cluster', web.pool.id, ['main']],
    ['Cluster', 'main_2', []],
  ]) {
    await (await tab.go(`resources?kind=${kind}`)).fill('Search resources', text);
    await tab.page.waitForURL(/q=/);
    await tab.settle();
    assert.deepEqual(await tab.texts('tbody td a'), owners, text);
    if (!owners.length) await tab.sees('matches.', '.empty');
  }
  for (const text of ['main-2/work', 'main/workers (team=pay)']) {
    await tab.page.fill('#search', text);
    await tab.sees(`NodePool of ${text.split('/')[0]}, team=`, '[role=option]:only-child');
  }
  await tab.keys('Enter');
  await tab.sees('main/workers (team=pay)', 'h1');
}

export async function AnAdminSeesAndNamesTheTenant() {
  const { server, send, create, web } = await twoTeams();
  await send('PUT', `${web.main.href}/statuses`, {
    adapter: 'dns',
    observed_generation: 2,
    conditions: ['Available', 'Applied', 'Health'].map((type) => ({ type, status: 'False' })),
  });
  const tab = await visit(server, 'admin');
  await tab.sees('main (team=web) failed in dns.');
  await (await tab.go('audit')).sees(/old.*team=web.*Nobody uses it/, 'tbody tr');
  await picture(tab, 'admin-audit');
  await (await tab.go('streams/resources')).sees('name: main, tenant: team=web');
  const { tx } = (await server.call(`${web.main.href}/history`)).items[0];
  for (const address of [`resources?as_of=${tx}`, 'resources?removed=true', 'resources?']) {
    await tab.go(`${address}&tenant=team=pay`);
    assert.deepEqual(await tab.texts(TENANTS), ['team=pay']);
    await tab.go(address);
    assert.deepEqual((await tab.texts(TENANTS)).sort(), ['team=pay', 'team=web']);
  }
  await picture(tab, 'admin-list');
  await searchByFullNames(tab, create, web);
  await tab.go('resources?kind=Cluster');
  for (const width of [641, 1440]) {
    await tab.page.setViewportSize({ width, height: 900 });
    await tab.assertNoSidewaysScroll();
  }
  await tab.press('Create cluster…');
  await tab.answer({ 'Tenant: team': 'data', Name: 'main' }, 'Create the cluster');
  await tab.follow('main (team=data)');
  await tab.press('Delete…');
  await tab.sees('Delete main (team=data)?', 'dialog');

  await (await tab.go('tokens')).press('Create token…');
  assert.equal(await tab.page.inputValue('dialog select'), 'flags');
  await tab.fill('Name', 'pay-dns');
  await tab.page.selectOption('dialog select', 'adapter');
  await tab.fill(/^Adapter/, 'dns');
  await tab.fill('Tenant: team', 'pay');
  await tab.page.getByLabel('Cluster').check();
  await tab.assertLooksRight('admin-token');
  await tab.press('Create the token');
  const token = await tab.page.textContent('dialog pre');
  assert.deepEqual((await server.call('me', undefined, bearer(token))).grants, [
    { role: 'adapter', adapter: 'dns', tenant: { team: 'pay' }, kinds: ['Cluster'] },
  ]);
  await tab.answer({}, 'Done');
  await tab.sees(/adapter.*as dns.*team=pay.*Cluster/, 'tbody tr');
  await picture(tab, 'admin-tokens');
}
