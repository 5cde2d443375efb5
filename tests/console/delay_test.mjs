// A deletion waits for its kind's delay, and is cancelled, undone and hurried in the browser.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { MARKUP } from './company.mjs';
import { Server, TOKEN, bearer } from './server.mjs';

export async function aWaitingDeletionIsShownAndTakenBack() {
  const server = await new Server('--data-dir=data').start();
  const send = (method, path, body) => server.call(path, body, bearer(TOKEN), method);
  const kind = 'Database';
  await send('PUT', 'kinds/Database', {
    kind,
    plural: 'databases',
    required_adapters: ['postgres'],
    deletion_delay: '3h',
  });
  const { id, href } = await server.call('/api/hyperfleet/v1/databases', {
    kind,
    name: 'orders',
    spec: { size: 20 },
  });
  await send('PUT', `${href}/statuses`, {
    adapter: 'postgres',
    observed_generation: 1,
    conditions: ['Available', 'Applied', 'Health'].map((type) => ({ type, status: 'True' })),
    data: { host: 'db.example.com', note: MARKUP, users: [{ 'SSH-Key': 'hunter2' }] },
  });
  const tab = await open(server, undefined, 'kinds/Database');
  tab.expected = /401|412/;
  await tab.sees(/Deletion delay\s*3h/, '.kv');

  await tab.go(`resources/${id}`);
  await tab.sees('db.example.com');
  await tab.sees(JSON.stringify(MARKUP));
  assert.doesNotMatch(await tab.page.innerText('main'), /hunter2/);
  await tab.press('Delete…');
  await tab.sees('It stays active until', 'dialog');
  assert.equal((await server.call(href)).delete_after, undefined);
  await tab.answer({ Reason: 'Nobody uses it.', 'Type orders': 'orders' }, 'Delete the database');
  await tab.sees('orders will be deleted after', '.toast');
  await tab.sees('root asked to delete it', '.say');
  await tab.sees('Deletion scheduled by root');
  await tab.assertAccessible();
  await tab.press('Show the secret');
  assert.match(await tab.page.innerText('main'), /hunter2/);

  await tab.press('Undo from here…', tab.page.locator('.tl li', { hasText: 'scheduled' }));
  await tab.sees('The database orders will not be deleted.', 'dialog');
  await tab.loses('torn that down', 'dialog');
  await tab.keys('Escape');
  await tab.press('Cancel deletion…');
  await tab.answer({ Reason: 'Billing uses it.' }, 'Cancel the deletion');
  await tab.sees('Deletion cancelled by root');
  assert.equal((await server.call(href)).delete_after, undefined);
  await tab.press('Undo from here…', tab.page.locator('.tl li').last());
  await tab.sees('The database orders will be deleted after', 'dialog');
  await tab.answer({ Reason: 'Billing has moved.', 'to confirm': 'delete 1' }, 'Undo 1 change');

  await tab.go(`resources?kind=Database&show=${id}`);
  await tab.sees(/Deletion due in \d h/, 'tbody');
  await tab.go(`resources/${id}`);
  await tab.sees('Deletion postponed', '.tl li:first-child');
  await send('PATCH', href, { spec: { size: 30 } });
  await tab.loses('Deletion postponed', '.tl li:first-child');
  await tab.press('Undo from here…', tab.page.locator('.tl li').first());
  await tab.sees('orders will be reverted, and will be deleted after its delay', 'dialog');
  await tab.keys('Escape');
  await tab.press('Delete now…');
  await tab.answer({ Reason: 'It is dear.', 'Type orders': 'orders' }, 'Delete the database now');
  await tab.sees('Deleting');
  assert.ok((await server.call(href)).deleted_time);
}

export async function ACancellationMeetsOnlyTheDeletionThatItShowed() {
  const server = await new Server('--memory').start();
  const send = (method, path, body) => server.call(path, body, bearer(TOKEN), method);
  await send('PUT', 'kinds/Disk', { kind: 'Disk', plural: 'disks', deletion_delay: '3h' });
  const disk = { kind: 'Disk', name: 'logs', spec: {} };
  const { id, href } = await server.call('/api/hyperfleet/v1/disks', disk);
  await send('DELETE', href);
  const tab = await open(server, undefined, `resources/${id}`);
  tab.expected = /401|412/;

  await tab.press('Cancel deletion…');
  await tab.fill('Reason', 'It is in use.');
  await server.call(`${href}/restore`, {});
  await send('DELETE', href);
  await tab.press('Cancel the deletion');
  await tab.sees(/Nothing was done.*Its deletion has been (scheduled|postponed)/, '#mistake');
  assert.ok((await server.call(href)).delete_after);
  await tab.press('Close');
  await tab.sees('Deletion cancelled by root');

  await tab.page.reload();
  await tab.press('Cancel deletion…');
  await send('PATCH', href, { spec: { size: 2 } });
  await tab.answer({ Reason: 'It is in use.' }, 'Cancel the deletion');
  assert.equal((await server.call(href)).delete_after, undefined);
}
