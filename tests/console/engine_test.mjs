// The engine's pages and their routes: replicas, streams and transactions.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

import { open } from './browser.mjs';
import { CLUSTERS, MARKUP, company } from './company.mjs';
import { Server, TOKEN, as, bearer, postgres } from './server.mjs';

const cluster = (server, name, spec = {}) => server.call(CLUSTERS, { kind: 'Cluster', name, spec });
const patch = (server, { href }, spec) => server.call(href, { spec }, bearer(TOKEN), 'PATCH');
const statusOf = async (server, path, headers = bearer(TOKEN)) =>
  (await fetch(`${server.url}/api/v1/${path}`, { headers })).status;

async function until(check) {
  for (const end = Date.now() + 60_000; ; await sleep(100)) {
    const found = await check();
    if (found) return found;
    assert.ok(Date.now() < end, `It never became true: ${check}`);
  }
}

async function shoot(tab, name) {
  const folder = process.env.HALO_TEST_SCREENSHOTS;
  if (folder) await tab.page.screenshot({ path: `${folder}/${name}.png`, fullPage: true });
}

export async function EachReplicaSeesAllAndWhoHoldsTheLeases() {
  const store = postgres();
  await store.start();
  const flags = [`--database-url-file=${store.urlFile}`, '--auto-migrate', '--lease-ttl=3s'];
  const servers = [await new Server(...flags).start(), await new Server(...flags).start()];
  const seenBy = async (server) => (await server.call('replicas')).replicas;
  const leads = (replica) => replica.leases?.includes('compaction');
  await cluster(servers[0], 'prod');
  const [first, second] = await until(async () => {
    const lists = await Promise.all(servers.map(seenBy));
    const isSettled = (list) =>
      list.length === 2 && list.every((one) => one.live && one.host && !one.lag);
    const [a, b] = lists.map((list) => list.find(leads)?.name);
    return lists.every(isSettled) && a && a === b && lists;
  });
  assert.deepEqual(
    first.map((one) => [one.name, one.self, one.host, one.missingStreams]),
    second.map((one) => [one.name, !one.self, hostname(), []]),
  );
  assert.match(first[0].version, /^\d+\.\d+\.\d+-/);
  assert.ok(Math.abs(Date.parse(first[0].startedAt) - Date.now()) < 600_000);
  const { commits, catchUps, differingStreams } = await servers[0].call('replicas');
  assert.ok(commits.hour.count > 0 && catchUps.hour.count > commits.hour.count);
  assert.ok(catchUps.hour.p50Ms > 0 && catchUps.hour.p50Ms < 5000);
  assert.equal(differingStreams, 0);

  const [leader, other] = first.find(leads).self ? servers : servers.toReversed();
  const tab = await open(other, undefined, 'replicas');
  tab.expected = /401/;
  await tab.sees('2 live replicas on one Postgres database.');
  await tab.sees(/p99 [\d.]+ m?s.*catch-ups in the last hour/, '.legend');
  await shoot(tab, 'replicas-two');

  await leader.kill();
  await cluster(other, 'missed');
  await tab.sees('1 replica is not responding.');
  const dead = (await seenBy(other)).find((one) => !one.self);
  assert.deepEqual([dead.live, dead.leases], [false, []]);
  assert.equal((await other.call('summary')).replicas, 1);
  await tab.sees(/Not responding.*unknown[1-9] records/, 'tr');
  await tab.sees(/It serves this page.*compaction.*0 records/, 'tr');
  await tab.assertAccessible();
  await shoot(tab, 'replicas-one-killed');

  await tab.page.close();
  await store.stop();
  await until(async () => (await other.call('replicas')).ageMs > 1000);
  await other.kill();
}

export async function TheOverviewNamesAReplicaThatIsNotReady() {
  const store = postgres();
  await store.start();
  const flags = [`--database-url-file=${store.urlFile}`, '--auto-migrate'];
  const sound = await new Server(...flags).start();
  await cluster(sound, 'damaged');
  await cluster(sound, 'later');
  store.sql('update halo_journal set checksum = 1 where stream_id = 3 and position = 1');
  const stopped = await new Server(...flags).start();
  const { name } = await until(async () => (await sound.call('summary')).unreadyReplicas[0]);

  const tab = await open(sound, undefined, '');
  tab.expected = /401/;
  await tab.sees(`The replica ${hostname()} ${name.slice(-6)} is not ready.`);
  await tab.sees('It does not serve the stream resources.');
  await tab.sees('2 running, 1 not ready');
  await tab.assertAccessible();
  await shoot(tab, 'overview-not-ready');
  await tab.follow('Open replicas');
  await tab.sees('1 replica is not ready.');
  await tab.sees('Not ready', 'tr');
  await shoot(tab, 'replicas-not-ready');

  await tab.page.close();
  await Promise.all([sound.kill(), stopped.kill()]);
  await store.stop();
}

export async function ATailIsLiveAndLeadsToEachTransaction() {
  const server = await new Server('--data-dir=data').start();
  const tab = await open(server, undefined, 'streams');
  tab.expected = /40[014]/;
  await tab.follow('resources');
  await tab.sees('This stream has no records yet.');
  const prod = await cluster(server, 'prod', { note: MARKUP, password: 'hunter2' });
  await tab.sees('name: prod', 'tr');
  await tab.follow('1');
  await tab.sees(MARKUP, 'pre');
  assert.doesNotMatch((await tab.texts('main'))[0], /hunter2/);
  await tab.page.mouse.move(0, 0);
  await tab.follow('Live tail');
  for (let size = 2; size <= 60; size++) await patch(server, prod, { size });
  await tab.sees('Head 60, floor 0.');
  const positions = async () => (await tab.texts('tbody th')).map(Number);
  const range = (from, length, step) => Array.from({ length }, (_, i) => from + step * i);
  assert.deepEqual(await positions(), range(60, 50, -1));
  await shoot(tab, 'stream-tail');
  await tab.press('Show older');
  await tab.loses('Show older', 'button');
  assert.deepEqual(await positions(), range(60, 60, -1));

  await tab.follow('Oldest first');
  await tab.sees('Show newer');
  assert.deepEqual(await positions(), range(1, 50, 1));
  await tab.fill('From position', 'soon');
  await tab.sees('A position is a whole number.');
  await tab.fill('From position', '58');
  await tab.loses('', 'button:text("Show older")');
  assert.deepEqual(await positions(), [58, 59, 60]);

  const { tx } = (await server.call('streams/resources/records?from=58')).records[0];
  await tab.page.locator('tbody td a').first().click();
  await tab.sees(`Transactions / ${tx}`, 'h1');
  await tab.sees(/resource\.\w+Actorroot.*Covers.*resources:58/);
  await tab.page.locator('tr', { hasText: 'resources' }).locator('th a').click();
  await tab.sees('size\\":58', 'pre');
  await tab.assertAccessible();
  await shoot(tab, 'transaction-open');
  await tab.follow('position 57');
  await tab.sees('size\\":57', 'pre');
  await tab.go('transactions');
  await tab.sees('The newest transaction is');
  assert.deepEqual(await tab.texts('a.btn'), ['Previous']);
  await tab.fill('Number of a transaction', String(tx));
  await tab.press('Open');
  await tab.sees('resources:58');
  await tab.follow('Next');
  await tab.sees('resources:59');
  await tab.follow('Previous');
  await tab.sees('resources:58');
  await (await tab.go('transactions/9999')).sees('9999 was not found.');
  await (await tab.go('streams/none')).sees('none was not found.');
}

/** Reads all that is left of the journal, stream by stream. */
async function recordsOf(server) {
  const all = [];
  for (const { name, records } of (await server.call('streams')).streams) {
    const page = await server.call(`streams/${name}/records?from=1&limit=1000&below_floor=true`);
    assert.equal(page.records.length, records, name);
    all.push(...page.records);
  }
  return all;
}

export async function ATransactionHasExactlyItsRecordsAlsoAfterCompaction() {
  const server = await new Server('--data-dir=data').start();
  const prod = await cluster(server, 'prod', { password: 'hunter2' });
  for (let size = 1; size < 9; size++) {
    await patch(server, prod, { size });
    await Promise.all([1, 2, 3].map((i) => cluster(server, `c-${size}-${i}`)));
    await server.call(`experiments/e${size}/kill`, { reason: 'It is slow.' });
  }
  const check = async () => {
    const all = await recordsOf(server);
    const last = Math.max(...all.map((row) => row.tx));
    for (let tx = 1; tx <= last; tx++) {
      const { streams, newest } = await server.call(`transactions/${tx}`);
      assert.equal(newest, last);
      assert.deepEqual(
        streams.flatMap((stream) => stream.records),
        all.filter((row) => row.tx === tx),
      );
    }
    assert.equal(await statusOf(server, `transactions/${last + 1}`), 404);
    return all;
  };
  const { tx } = (await check()).find((row) => row.stream === 'resources');
  assert.deepEqual((await server.call(`transactions/${tx}`)).compactedStreams, []);
  for (const wrong of ['0', '-1', '1x', '9'.repeat(30)]) {
    assert.equal(await statusOf(server, `transactions/${wrong}`), 400, wrong);
  }

  await server.stop();
  server.flags.push('--retention=resources=1s');
  await sleep(1100);
  await server.start();
  await until(async () => (await server.call('streams/resources/records?limit=1')).floor > 30);
  await check();
  assert.deepEqual((await server.call(`transactions/${tx}`)).compactedStreams, ['resources']);
}
ATransactionHasExactlyItsRecordsAlsoAfterCompaction.needsNoBrowser = true;

export async function ALargeTransactionSaysWhereItGoesOn() {
  const server = await new Server('--data-dir=data').start();
  const { href } = await cluster(server, 'prod');
  await Promise.all(
    Array.from({ length: 110 }, (_, i) =>
      server.call(`${href}/nodepools`, { kind: 'NodePool', name: `pool-${i}`, spec: {} }),
    ),
  );
  await server.call(href, undefined, bearer(TOKEN), 'DELETE');
  const { tx, head } = (await server.call('streams')).streams.find((s) => s.name === 'resources');
  const part = (await server.call(`transactions/${tx}`)).streams.find(
    (stream) => stream.name === 'resources',
  );
  assert.deepEqual([part.records.length, part.next], [100, head - 10]);
  const tab = await open(server, undefined, `transactions/${tx}`);
  tab.expected = /401/;
  await tab.sees('It committed more than');
  await tab.follow('More of its records in resources');
  await tab.sees('Streams / resources', 'h1');
  assert.equal((await tab.texts('tbody th')).length, 11);
}

export async function OnlyAdminsReadTheEngineAndNobodyATokensHash() {
  const server = await company();
  for (const path of ['replicas', 'transactions/1']) {
    assert.equal(await statusOf(server, path, {}), 401);
    for (const role of ['developer', 'viewer', 'operator', 'approver', 'auditor']) {
      assert.equal(await statusOf(server, path, as(role)), 403, `${role} ${path}`);
    }
  }
  const { token } = await server.call('launch/laptop', {}, as('ines'));
  const { tx } = (await server.call('streams')).streams.find((s) => s.name === 'enrollments');
  const shown = JSON.stringify(await server.call(`transactions/${tx}`));
  assert.match(shown, /"token_hash":"\*\*\*"/);
  assert.ok(!shown.includes(createHash('sha256').update(token).digest('hex')));
}
OnlyAdminsReadTheEngineAndNobodyATokensHash.needsNoBrowser = true;
