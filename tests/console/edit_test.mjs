// Editing and force-deleting a resource, from the dialog to the effect on the server.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';

import { open } from './browser.mjs';
import { CLUSTERS, MARKUP } from './company.mjs';
import { Server, TOKEN, bearer } from './server.mjs';

const NUMBERS = '"big":18446744073709551615,"fine":0.1234567890123456,"odd":9007199254740993';
const SCHEMA = {
  openapi: '3.0.0',
  info: { title: 'Specs', version: '1' },
  paths: {},
  components: {
    schemas: {
      NodePoolSpec: {},
      ClusterSpec: { properties: { size: { type: 'integer', maximum: 9 } } },
    },
  },
};

async function forceDelete(server, tab, href) {
  await server.call(href, undefined, undefined, 'DELETE');
  await tab.sees('Deleting, waiting for', '.head');
  assert.deepEqual(await tab.texts('.head .btn'), ['Restore…', 'Force-delete…']);
  await tab.press('Force-delete…');
  await tab.fill('Reason', 'The adapter is gone.');
  await tab.fill('to confirm', 'pro');
  await tab.press('Force-delete the cluster');
  await tab.sees('exactly', '#mistake');
  await tab.assertLooksRight('force-delete');
  await tab.answer({ 'to confirm': 'prod' }, 'Force-delete the cluster');
  await tab.sees('Force-deleted by root The adapter is gone.');
  assert.equal((await server.call(CLUSTERS)).total, 0);
}

export async function AResourceIsEditedAndForceDeleted() {
  const server = new Server('--data-dir=data', '--server-openapi-schema-path=api.json');
  writeFileSync(`${server.folder}/api.json`, JSON.stringify(SCHEMA));
  await server.start();
  const exactly = async (path, init) => {
    const headers = { ...bearer(TOKEN), 'Content-Type': 'application/json' };
    return (await fetch(server.url + path, { headers, ...init })).text();
  };
  const specOf = (rest) => `{${NUMBERS},"password":"hunter2",${rest}}`;
  const labels = '{"old":"yes","token":"abc"}';
  const body = `{"kind":"Cluster","name":"prod","spec":${specOf('"size":1')},"labels":${labels}}`;
  const { id, href } = JSON.parse(await exactly(CLUSTERS, { method: 'POST', body }));
  const tab = await open(server, undefined, `resources/${id}`);
  tab.expected = /401|400|412/;

  await tab.press('Edit…');
  const shown = await tab.page.getByLabel('Spec').inputValue();
  const sized = (size) => shown.replace('"size": 1', `"size": ${size}`);
  await tab.fill('Reason', `${MARKUP} größer`);
  for (const [spec, lines, mistake] of [
    [shown, 'old=yes\ntoken=abc', 'Nothing has changed.'],
    [sized('2,'), '', /The spec is not valid JSON.*line 7/],
    ['{}, "labels": {}', '', 'The spec is not valid JSON'],
    ['[]', '', 'The spec must be a JSON object.'],
    [shown, 'a=1\nb', 'Line 2 of the labels is not key=value.'],
    [shown, 'a=1\na=2', 'The label a is there twice.'],
    [shown, 'a b=1', 'labels'],
    [sized(10), '', 'spec.size'],
    [sized('1, "x": 0.1234567890123456789'), '', /number/],
  ]) {
    await tab.fill('Spec', spec);
    await tab.fill('Labels', lines);
    await tab.press('Save');
    await tab.sees(mistake, '#mistake');
    assert.equal(await tab.page.getByLabel('Spec').inputValue(), spec);
  }
  assert.equal((await server.call(href)).generation, 1);

  await tab.fill('Spec', sized('2, "tags": {}'));
  await tab.fill('Labels', 'token=abc\ntier = gold');
  await tab.sees(
    'spec.size 1 → 2spec.tags none → {}labels.tier none → "gold"labels.old "yes" → none',
    'dialog',
  );
  const theirs = `{"spec":${specOf('"size":5,"zone":"b"')},"labels":{"old":"yes","token":"xyz"}}`;
  await exactly(href, { method: 'PATCH', body: theirs });
  await tab.press('Save');
  await tab.sees('Nothing was saved, because root changed prod meanwhile.', '#mistake');
  const { y, height } = await tab.page.locator('#mistake').boundingBox();
  assert.ok(y + height < tab.page.viewportSize().height - 32, 'The mistake is out of sight.');
  await tab.sees(/Changed meanwhilespec.size 1 → 5.*You both changed spec.size/, 'dialog');
  await tab.page.getByLabel('Keep mine').check();
  await tab.sees('Your changesspec.size 5 → 2', 'dialog');
  assert.equal((await server.call(href)).spec.size, 5);
  await tab.assertLooksRight('edit');
  await tab.answer({}, 'Save');
  await tab.sees(`Changed by root ${MARKUP} größer`);
  assert.ok((await exactly(href)).includes(specOf('"size":2,"tags":{},"zone":"b"')));
  assert.deepEqual((await server.call(href)).labels, { tier: 'gold', token: 'xyz' });

  await tab.press('Edit…');
  await tab.answer({ Labels: '', Reason: 'They are unused.' }, 'Save');
  assert.deepEqual((await server.call(href)).labels ?? {}, {});

  await tab.page.evaluate(() => delete JSON.rawJSON);
  await tab.press('Edit…');
  await tab.sees('This browser would round a number', '.toast');
  await tab.page.reload();
  await forceDelete(server, tab, href);
}

export async function ATypedSpecOutlastsEscapeBackTheSessionAndALostAnswer() {
  const server = await new Server('--memory').start();
  const { id, href } = await server.call(CLUSTERS, { kind: 'Cluster', name: 'prod', spec: {} });
  const tab = await open(server, undefined, 'kinds');
  tab.expected = /401/;
  await tab.go(`resources/${id}`);
  await tab.press('Edit…');
  await tab.fill('Spec', '{"size": 7}');
  for (const leave of [() => tab.keys('Escape'), () => tab.page.evaluate(() => history.back())]) {
    await leave();
    await tab.sees('Discard what you typed?', 'dialog');
    await tab.press('Keep editing');
  }
  await tab.fill('Reason', 'It is busy.');
  await tab.page.context().clearCookies();
  await tab.press('Save');
  await tab.logIn();
  await tab.sees('Confirm again', '#mistake');
  await tab.answer({}, 'Save');
  assert.deepEqual((await server.call(href)).spec, { size: 7 });

  tab.expected = /401|ERR_FAILED/;
  await tab.press('Edit…');
  await tab.fill('Spec', '{"size": 8}');
  await tab.fill('Reason', 'It is busier.');
  await tab.loseNextAnswer(`**/resources/${id}`);
  await tab.press('Save');
  await tab.sees('The server did not answer.', '#mistake');
  await tab.answer({}, 'Save');
  const { spec, generation } = await server.call(href);
  assert.deepEqual([spec, generation], [{ size: 8 }, 3]);

  await (await tab.go('resources?kind=Cluster')).press('Create cluster…');
  await tab.fill(/^Name/, 'staging');
  await tab.loseNextAnswer('**/clusters');
  await tab.press('Create the cluster');
  await tab.sees('The server did not answer.', '#mistake');
  await tab.answer({}, 'Create the cluster');
  await tab.sees('staging is created.', '.toast');
}
