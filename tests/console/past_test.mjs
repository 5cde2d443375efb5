// Earlier states of resources: picked by time or from the history, and taken back from there.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { CLUSTERS, company } from './company.mjs';
import { Server } from './server.mjs';
import { inKolkata, nextSecond } from './times.mjs';

const PAST = 'This is the past, and it is not live.';

async function meetRefusals(tab, prod) {
  await (await tab.go('resources?as_of=2999-01-01T00:00:00Z')).sees('is in the future');
  const [shown] = await tab.texts('main');
  assert.equal(shown.match(/is in the future/g).length, 1);
  assert.ok(!shown.includes(PAST));
  // The page waits for somebody else's replay, and then meets a compacted journal.
  const statuses = [503, 410];
  await tab.page.route(/as_of=2$/, (route) => route.fulfill({ status: statuses.shift() ?? 410 }));
  await (await tab.go(`resources/${prod.id}?as_of=2`)).sees('Compaction has removed that state.');
  await tab.follow('Back to the present');
  await tab.sees('Edit…');
}

async function changeWhileShown(tab, prod) {
  // A live change updates the comparison with the present, and causes no replay.
  await tab.settle();
  const replays = [];
  tab.page.on('request', (request) => /as_of/.test(request.url()) && replays.push(request.url()));
  await tab.server.call(prod.href, { spec: { size: 3 } }, undefined, 'PATCH');
  await tab.sees('spec.size 1 → 3', '.changes');
  await tab.sees('"size": 1', 'pre');
  assert.deepEqual(replays, []);
}

export async function AnEarlierStateIsShownAndReverted() {
  const server = await new Server('--data-dir=data').start();
  const send = (method, path, body) => server.call(path, body, undefined, method);
  const create = (name) => server.call(CLUSTERS, { kind: 'Cluster', name, spec: { size: 1 } });
  const report = (generation, status) =>
    server.call(`${prod.href}/statuses`, {
      adapter: 'dns',
      observed_generation: generation,
      conditions: ['Available', 'Applied', 'Health'].map((type) => ({
        type,
        status,
        message: status,
      })),
    });
  const [prod, gone] = [await create('prod'), await create('gone')];
  await report(1, 'False');
  const then = await nextSecond();
  await send('PATCH', prod.href, { spec: { size: 2 } });
  await report(2, 'True');
  await send('DELETE', gone.href);
  await server.call(`${gone.href}/force-delete`, { reason: 'It is stuck.' });
  const later = await create('later');

  const tab = await open(server, undefined, 'resources', { timezoneId: 'Asia/Kolkata' });
  tab.expected = /401|40[04].*as_of|(410|503).*as_of=2$/;
  await tab.fill('State at', inKolkata(then));
  await tab.press('Show');
  await tab.sees(PAST);
  assert.ok(tab.page.url().endsWith(`as_of=${encodeURIComponent(then)}`));
  await tab.page.reload();
  await tab.sees('Not live', '.live');
  await tab.sees('Halo held 2 clusters.');
  assert.deepEqual(await tab.texts('tbody th'), ['gone', 'prod']);
  await tab.assertLooksRight('past-list');
  await tab.press('Revert…', tab.row('gone'));
  await tab.sees('Restore gone?', 'dialog');
  await tab.press('Cancel');

  await tab.follow('prod');
  await tab.sees('Failed in dns.', '.head');
  await tab.sees('"size": 1', 'pre');
  assert.deepEqual(await tab.texts('main .btn'), ['Show', 'Revert…', 'Copy']);
  await tab.assertLooksRight('past-detail');

  await changeWhileShown(tab, prod);

  await tab.page.getByRole('link', { name: 'View this state' }).nth(1).click();
  await tab.sees('"size": 2', 'pre');
  await tab.sees(/It is the state after transaction \d+/);
  await tab.press('Revert…');
  await tab.sees('spec.size 3 → 2', 'dialog');
  await tab.answer({ Reason: 'It was fine then.' }, 'Revert it');
  await tab.loses(PAST);
  await tab.sees('Reverted to generation 2');
  assert.deepEqual((await server.call(prod.href)).spec, { size: 2 });

  for (const [address, text] of [
    [`resources/${later.id}?as_of=${then}`, 'It did not exist at that point.'],
    [`resources/${gone.id}?as_of=${then}`, 'It has been removed.'],
    ['resources?as_of=noon', 'must be a transaction or a time'],
  ]) {
    await (await tab.go(address)).sees(text);
  }
  await meetRefusals(tab, prod);
}

export async function OnlyAdminsSeeThePast() {
  const tab = await open(company(), 'operator', 'resources?as_of=1');
  await tab.sees('Earlier states need the role admin.');
  await tab.go(`resources/${tab.server.waiting.id}?as_of=1`);
  await tab.sees('Earlier states need the role admin.');
  await tab.follow('Back to the present');
  await tab.sees('History');
  assert.deepEqual(await tab.texts('.picker, a[href*=as_of], main a[href*=transactions]'), []);
}
