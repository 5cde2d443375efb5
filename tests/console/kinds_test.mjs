// A kind is created, tightened, adopted and deleted in the browser.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { MARKUP } from './company.mjs';
import { Server, TOKEN, bearer } from './server.mjs';

const database = (size) =>
  JSON.stringify({
    kind: 'Database',
    plural: 'databases',
    schema: {
      type: 'object',
      required: ['size'],
      properties: {
        engine: { type: 'string', default: 'postgres', description: MARKUP },
        size: { type: 'integer', ...size },
      },
    },
  });

export async function AnAdminPreviewsEachChangeOfAKind() {
  const server = await new Server('--data-dir=data').start();
  const tab = await open(server, undefined, 'resources');
  tab.expected = /400|401|404|409/;
  await server.call('kinds/Queue', { kind: 'Queue', plural: 'queues' }, bearer(TOKEN), 'PUT');
  await tab.sees('Queues', '.tabs');
  await tab.follow('Kinds');
  await tab.press('Create kind…');
  await tab.fill('Definition', '{"kind": "Queue", "plural": "queues", "name_min_len": 9}');
  await tab.press('Preview');
  await tab.sees('exists already', 'dialog');
  await tab.fill('Definition', database());
  await tab.press('Preview');
  await tab.answer({ Reason: 'We offer databases.' }, 'Save');
  await tab.sees(MARKUP);

  const orders = { kind: 'Database', name: 'orders', spec: { size: 20 } };
  await server.call('/api/hyperfleet/v1/databases', orders);
  await tab.press('Edit…');
  const rules = [
    { rule: 'self >= oldSelf', message: 'it cannot shrink' },
    { rule: 'mystery(self)' },
    { rule: "self != 'none'" },
  ];
  await tab.fill('Definition', database({ maximum: 10, 'x-kubernetes-validations': rules }));
  await tab.press('Preview');
  await tab.sees(/self != 'none'/, 'dialog');
  rules.pop();
  await tab.fill('Definition', database({ maximum: 10, 'x-kubernetes-validations': rules }));
  await tab.press('Preview');
  await tab.sees(/refuses 1 stored resource.*orders/, 'dialog');
  assert.equal((await server.call('kinds/Database')).schema.properties.size.maximum, undefined);
  await tab.assertLooksRight('kinds-preview');
  await tab.answer({ Reason: 'Disks are dear.' }, 'Save without these rules');
  await tab.sees(/Skipped rules.*mystery.*Fields/);
  await tab.sees(/maximum: 10.*self >= oldSelf/);
  await tab.assertLooksRight('kinds-detail');
  await tab.press('Edit…');
  await tab.fill('Definition', database());
  await tab.press('Preview');
  await tab.sees('rules no longer apply', 'dialog');
  await tab.answer({ Reason: 'Disks are cheap again.' }, 'Save');
  assert.equal((await server.call('kinds/Database')).schema.properties.size.maximum, undefined);
  await tab.press('Delete…');
  await tab.sees('still has resources', '.toast');

  await tab.go('kinds/Channel');
  await tab.press('Adopt…');
  await tab.answer({ Reason: 'It changes often.' }, 'Adopt');
  await tab.sees('Journal', '.kv');
  await tab.go('kinds/Queue');
  await tab.press('Delete…');
  await tab.answer({ Reason: 'Nobody wants one.' }, 'Delete the kind');
  await tab.sees('6 kinds');
}

export async function ADialogChangesOnlyTheDefinitionThatItShowed() {
  const server = await new Server('--memory').start();
  const queue = { kind: 'Queue', plural: 'queues' };
  const put = (length) =>
    server.call('kinds/Queue', { ...queue, name_min_len: length }, bearer(TOKEN), 'PUT');
  const tab = await open(server, undefined, 'kinds');
  tab.expected = /401|412|ERR_FAILED/;
  async function assertRefused(button, length) {
    await tab.fill('Reason', 'It is due.');
    await put(length);
    await tab.press(button);
    await tab.sees(/Nothing was done.*newer definition of Queue is in force, by root/, '#mistake');
    assert.equal((await server.call('kinds/Queue')).name_min_len, length);
    const [mistake] = await tab.texts('#mistake');
    await tab.press('Close');
    return mistake;
  }

  for (const [button, length] of [
    ['Create kind…', 4],
    ['Edit…', 5],
  ]) {
    await tab.press(button);
    await tab.fill('Definition', JSON.stringify({ ...queue, name_min_len: 9 }));
    await tab.press('Preview');
    await tab.sees('Save the kind Queue?', 'dialog');
    await tab.keys('Escape');
    await tab.press('Keep editing');
    const mistake = await assertRefused('Save', length);
    assert.equal(mistake.includes('To merge, press'), button === 'Edit…');
    await tab.go('kinds/Queue');
    await tab.page.reload();
  }
  await tab.press('Delete…');
  await assertRefused('Delete the kind', 6);

  await tab.page.reload();
  await tab.press('Edit…');
  const mine = JSON.parse(await tab.page.getByLabel('Definition').inputValue());
  await tab.fill('Definition', JSON.stringify({ ...mine, name_min_len: 9, name_max_len: 20 }));
  const theirs = { ...queue, name_min_len: 7, required_adapters: ['broker'] };
  await server.call('kinds/Queue', theirs, bearer(TOKEN), 'PUT');
  await tab.press('Preview');
  await tab.sees(/Changed meanwhile.*name_min_len 6 → 7.*both changed \S*name_min_len/, 'dialog');
  await tab.assertLooksRight('kinds-merge');
  await tab.page.getByLabel('Keep mine').check();
  await tab.press('Preview');
  await tab.fill('Reason', 'Names are too short.');
  await tab.loseNextAnswer('**/kinds/Queue?*');
  await tab.press('Save');
  await tab.sees('The server did not answer.', '#mistake');
  await tab.answer({}, 'Save');
  const saved = await server.call('kinds/Queue');
  assert.deepEqual(
    [saved.name_min_len, saved.name_max_len, saved.required_adapters],
    [9, 20, ['broker']],
  );
}
