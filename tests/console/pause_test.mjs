// Pausing, resuming and running again, with the real runner.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { runAdapter } from './runner.mjs';
import { Server } from './server.mjs';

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
