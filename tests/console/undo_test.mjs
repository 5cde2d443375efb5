// Revert, restore and undo, from the history of a resource to their effect on the server.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { CLUSTERS, MARKUP } from './company.mjs';
import { Server, TOKEN, bearer } from './server.mjs';

export async function eachMistakeIsPreviewedAndTakenBack() {
  const server = await new Server('--data-dir=data').start();
  const send = (method, path, body) => server.call(path, body, bearer(TOKEN), method);
  const { id, href } = await server.call(CLUSTERS, {
    kind: 'Cluster',
    name: 'prod',
    spec: { size: 1 },
  });
  const pool = await server.call(`${href}/nodepools`, {
    kind: 'NodePool',
    name: 'workers',
    spec: {},
  });
  await send('PATCH', href, { spec: { size: 2 } });
  const tab = await open(server, undefined, `resources/${id}`);
  tab.expected = /401/;

  await tab.press('Revert to this…');
  await tab.sees(/spec.size 2 → 1/, 'dialog');
  assert.equal((await server.call(href)).generation, 2);
  await tab.assertAccessible();
  await tab.answer({ Reason: `${MARKUP} größer` }, 'Revert it');
  await tab.sees(`Reverted to generation 1 by root ${MARKUP} größer`);
  assert.deepEqual((await server.call(href)).spec, { size: 1 });

  await (await tab.go('resources')).settle();
  await send('DELETE', href);
  await server.call(`${href}/force-delete`, { reason: 'It is stuck.' });
  await tab.follow('Removed clusters');
  await tab.sees('Removed clusters', 'h1');
  await tab.follow('prod');
  await tab.press('Restore…');
  await tab.sees('With it returns 1 resource: workers.', 'dialog');
  await tab.sees('Halo restores the record', 'dialog');
  await tab.answer({ Reason: 'It was the wrong one.' }, 'Restore the cluster');
  await tab.sees('Restored by root');
  await tab.sees('Node pools of prod');
  assert.equal((await server.call(pool.href)).deleted_time, undefined);
  await tab.assertAccessible();

  await send('PATCH', href, { spec: { size: 9 } });
  await server.call(CLUSTERS, { kind: 'Cluster', name: 'stray', spec: {} });
  await send('PATCH', pool.href, { spec: { size: 3 } });
  await tab.sees('spec.size 1 → 9');
  await tab.press('Undo from here…', tab.page.locator('.tl li').first());
  await tab.sees(/The cluster prod will be reverted.spec.size 9 → 1/, 'dialog');
  await tab.sees('The cluster stray will be deleted.', 'dialog');
  await tab.sees('The node pool prod/workers will be reverted.', 'dialog');
  await tab.answer(
    { Reason: 'The script was wrong.', 'Type delete 1': 'delete 1' },
    'Undo 3 changes',
  );
  await tab.sees('Halo took back 3 changes.', '.toast');
  assert.deepEqual((await server.call(href)).spec, { size: 1 });

  for (let size = 2; size <= 21; size++) await send('PATCH', href, { spec: { size } });
  await tab.page.reload();
  await tab.sees('spec.size 20 → 21', '.tl li:first-child');
  await tab.sees('spec.size 1 → 2', '.tl li:nth-child(20):last-child');
}
