// Pausing, resuming and running again, with the real runner.

import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';

import { open } from './browser.mjs';
import { CLUSTERS } from './company.mjs';
import { runAdapter } from './runner.mjs';
import { Server, makeFolder } from './server.mjs';
import { serveTeams, visit } from './teams.mjs';

const POLICY = `kind: Halos
org: acme
identity:
  adminGroups: [admin]
  teams: [{groups: [paula], role: editor, tenant: {team: pay}}]
`;

export async function APausedResourceSaysSoUntilItIsResumed() {
  const server = await new Server('--memory').start();
  const define = (kind, plural, more) =>
    server.call(`kinds/${kind}`, { kind, plural, ...more }, undefined, 'PUT');
  await define('Site', 'sites');
  await define('Database', 'databases', {
    parent_kind: 'Site',
    on_parent_delete: 'cascade',
    required_adapters: ['db'],
  });
  const site = await server.call('/api/hyperfleet/v1/sites', {
    kind: 'Site',
    name: 'shop',
    spec: {},
  });
  const { id, href } = await server.call(`${site.href}/databases`, {
    kind: 'Database',
    name: 'orders',
    labels: { tier: 'gold' },
    spec: {},
  });
  const labels = async () => (await server.call(href)).labels;
  const runner = await runAdapter(server, 'db', 'Database', 'true');
  const tab = await open(server, undefined, `resources/${id}`);
  tab.expected = /401|409/;
  await tab.sees('Reconciled', '.head');
  await tab.press('Pause…');
  await tab.answer({ Reason: 'It needs a repair.' }, 'Pause the database');
  await tab.sees('Paused. No runner', '.head');
  await tab.sees('It needs a repair.', '.tl');
  assert.deepEqual(await labels(), { tier: 'gold', 'halo/paused': 'true' });
  assert.deepEqual(await tab.texts('.head .btn'), ['Edit…', 'Resume…', 'Delete…']);
  await tab.assertLooksRight('paused');
  await tab.press('Delete…');
  await tab.sees('Resume orders first', 'dialog');
  await tab.press('Close', tab.page.locator('dialog'));

  assert.equal((await server.call(href)).generation, 1);
  await server.call(href, { spec: { size: 2 } }, undefined, 'PATCH');
  for (const filter of ['', '&wait=db']) {
    await (await tab.go(`resources?kind=Database${filter}`)).sees(/^Paused$/, 'td');
    await tab.sees('0 reconciled, 1 pending, 0 failed', '.head');
  }
  await (await tab.go(`resources/${site.id}`)).sees(/orders.*Paused/, '.twig');
  assert.deepEqual(await tab.texts('.head .btn'), ['Edit…', 'Create database…', 'Delete…']);
  await tab.press('Delete…');
  await tab.sees(/is paused.*press Resume on its page first/, '.toast');

  await (await tab.go(`resources/${id}`)).press('Resume…');
  await tab.answer({ Reason: 'It is repaired.' }, 'Resume the database');
  await tab.sees('Reconciled', '.head');
  assert.deepEqual(await labels(), { tier: 'gold' });
  await tab.press('Run again…');
  await tab.assertLooksRight('run-again');
  await tab.answer({ Reason: 'It has drifted.' }, 'Run them again');
  await runner.reported({ href, generation: 4 });
  assert.deepEqual(Object.keys(await labels()).sort(), ['halo/rerun', 'tier']);
  await runner.stop();
}

export async function APauseIsNotCompleteWhileAScriptRuns() {
  const server = await new Server('--memory').start();
  const kind = { kind: 'Disk', plural: 'disks', required_adapters: ['disks'] };
  await server.call('kinds/Disk', kind, undefined, 'PUT');
  const disk = { kind: 'Disk', name: 'data', spec: {} };
  const { id } = await server.call('/api/hyperfleet/v1/disks', disk);
  const folder = makeFolder({});
  const script = `touch ${folder}/runs; until [ -e ${folder}/go ]; do sleep 0.05; done`;
  const runner = await runAdapter(server, 'disks', 'Disk', script);
  while (!existsSync(`${folder}/runs`)) await new Promise((done) => setTimeout(done, 20));
  const tab = await open(server, undefined, `resources/${id}`);
  await tab.press('Pause…');
  await tab.answer({ Reason: 'It needs a repair.' }, 'Pause the disk');
  await tab.sees('Pausing. A script of disks may still run.', '.head');
  await tab.assertLooksRight('pausing');
  writeFileSync(`${folder}/go`, '');
  await tab.sees('Paused. No runner', '.head');
  await runner.stop();
}

export async function AnUndoOrARevertPastAPauseSaysThatItStaysAndOffersResume() {
  const { server } = await serveTeams(POLICY);
  for (const user of ['admin', 'paula']) {
    const cluster = { kind: 'Cluster', name: user, spec: { size: 1 }, tenancy: { team: 'pay' } };
    const { id, href } = await server.call(CLUSTERS, cluster);
    await server.call(href, { spec: { size: 2 } }, undefined, 'PATCH');
    const tab = await visit(server, user, `resources/${id}`);
    const dialog = tab.page.locator('dialog[open]');
    const stays = `${user} stays paused, because only a resume ends a pause.`;
    await tab.press('Pause…');
    await tab.answer({ Reason: 'It needs a repair.' }, 'Pause the cluster');
    await tab.sees(`Paused by ${user}`, '.tl');

    await tab.press('Revert to this…');
    await tab.sees(stays, 'dialog');
    assert.equal(await dialog.locator('textarea:focus').count(), 1);
    await tab.assertLooksRight(`revert-past-pause-${user}`);
    await tab.answer({ Reason: 'It was too large.' }, 'Revert it');
    await tab.sees('Reverted to generation 1', '.tl');
    await tab.press('Undo from here…', tab.page.locator('.tl li').first());
    await tab.sees('will be reverted. It stays paused.', 'dialog');
    await tab.answer({ Reason: 'It was right.' }, 'Undo 1 change');
    await tab.sees('Reverted to generation 2', '.tl');
    assert.deepEqual((await server.call(href)).labels, { 'halo/paused': 'true' });

    await tab.press('Undo from here…', tab.page.locator('.tl li', { hasText: 'Paused by' }));
    await tab.sees('There is nothing to undo.', 'dialog');
    await tab.sees(stays, 'dialog');
    await tab.assertLooksRight(`undo-past-pause-${user}`);
    await tab.press('Resume…', dialog);
    await tab.answer({ Reason: 'It is repaired.' }, 'Resume the cluster');
    await tab.sees(`Resumed by ${user}`, '.tl');
    assert.equal(await dialog.count(), 0);
  }
}
