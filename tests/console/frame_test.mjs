// The menu follows what the server uses, the colours say what is done, and lost writes show.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, rmSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';

import { open } from './browser.mjs';
import { CLUSTERS, company } from './company.mjs';
import { FLEET_TOKEN, Server, TOKEN, bearer } from './server.mjs';

const menuOf = (tab) =>
  tab.page.locator('#nav a').evaluateAll((all) => all.map((a) => a.hash.slice(2)));
const addCluster = (server, name) => server.call(CLUSTERS, { kind: 'Cluster', name, spec: {} });

async function picture(tab, name) {
  await tab.assertAccessible();
  const folder = process.env.HALO_TEST_SCREENSHOTS;
  if (folder) await tab.page.screenshot({ path: `${folder}/${name}.png` });
}

export async function TheWholeMenuHasTitledGroupsAndFitsALaptop() {
  const tab = await open(company(), 'admin', '', { viewport: { width: 1366, height: 680 } });
  assert.deepEqual((await tab.texts('#nav .group')).slice(0, 3), [
    'Delivery',
    'Organisation',
    'Security',
  ]);
  assert.equal(await tab.page.locator('#nav').evaluate((nav) => nav.scrollHeight), 680);
  await picture(tab, 'laptop');
  await tab.follow('Users');
  await tab.follow('From the identity provider 3');
  await tab.sees('Alice Moreau');
  await tab.sees('Users', '#nav [aria-current]');

  await tab.go('releases');
  const colourOf = (selector, property) =>
    tab.page
      .locator(selector)
      .first()
      .evaluate((one, name) => getComputedStyle(one)[name], property);
  assert.equal(
    await colourOf('.bar .done', 'backgroundColor'),
    await colourOf('.icon.ok', 'color'),
  );
}

export async function AServerForResourcesShowsAConsoleForResources() {
  const server = await new Server('--memory').start({ takesReports: false });
  await addCluster(server, 'prod');
  const tab = await open(server, null, '');
  const fleetPages = async () =>
    (await menuOf(tab)).filter(
      (path) => !['tokens', 'audit', 'replicas', 'streams', 'transactions'].includes(path),
    );
  assert.deepEqual(await fleetPages(), ['', 'resources']);
  await tab.sees('1 resource', '.figures');
  assert.doesNotMatch(await tab.page.locator('main').textContent(), /device|ring|kill|policy/i);
  await picture(tab, 'only-resources');
  await tab.follow('See all features');
  await tab.sees('DevicesNot set upStart the server with --policy-dir');
  for (const [address, advice] of Object.entries({
    fleet: '--policy-dir',
    users: '--policy-dir',
    budgets: '--policy-dir',
    approvals: '--policy-dir',
    effects: 'policyRepoDir',
    revocations: '--workload-key-file',
    kills: '--killswitch-key-file',
  })) {
    await (await tab.go(address)).sees(advice);
  }
  await tab.assertAccessible();

  await tab.go('audit');
  await server.call('toggles/one/kill', { reason: 'It fails.' });
  await tab.sees('Kill switches', '#nav');
  await server.call('revocations', { subject: 'agent:planner', reason: 'It leaked.' });
  await tab.sees('Revoked credentials', '#nav');
  assert.deepEqual(await fleetPages(), ['', 'resources', 'kills', 'revocations']);
}

export async function AServerForDevicesShowsResourcesOnceItHasOne() {
  const server = new Server('--memory', `--policy-dir=${(await company()).folder}/policy`);
  const tab = await open(server.start(), null, '');
  await tab.sees('Toggles', '#nav');
  assert.doesNotMatch(await tab.page.locator('#app').textContent(), /resource/i);
  await addCluster(server, 'prod');
  await tab.sees('Resources', '#nav');
  await tab.sees('1 resource', '.figures');
}

export async function DataStaysInTheMenuAfterItsSettingIsGone() {
  const { folder } = await company();
  const server = new Server(
    '--data-dir=data',
    '--scim-token-sha256-file=scim',
    `--audit-signing-key-file=${folder}/audit.key`,
  );
  await (await server.start()).provision('ada');
  await server.call('fleet/report', { hostname: 'lt-1' }, bearer(FLEET_TOKEN));
  // A start signs the head.
  await server.stop();
  await server.start();
  while (!(await server.call('audit/sinks')).signedHead) await setTimeout(20);
  await server.stop();
  server.flags = ['--data-dir=data'];
  const tab = await open(server.start({ takesReports: false }), null, 'users');
  await tab.sees('From the identity provider 1');
  for (const title of ['Devices', 'Audit export']) await tab.sees(title, '#nav');
}

export async function LostWritesShowABannerUntilSomebodyHasReviewedThem() {
  const server = await new Server('--data-dir=data').start();
  const halo = (...words) =>
    execFileSync(process.env.HALO, [...words, `--server=${server.url}`], {
      env: { HOME: server.folder, HALO_TOKEN: TOKEN },
    });
  const [store, backup] = [`${server.folder}/data/halo.db`, `${server.folder}/backup.db`];
  await addCluster(server, 'before');
  await server.stop();
  cpSync(store, backup);
  await addCluster(await server.start(), 'lost');
  await server.call('toggles/one/kill', { reason: 'It fails.' });
  await server.stop();
  // The snapshot of the last stop is now ahead of the store.
  rmSync(`${store}-wal`, { force: true });
  cpSync(backup, store);
  await server.start();
  const becomes = async (pattern) => {
    const end = Date.now() + 60_000;
    while (!pattern.test(await (await fetch(`${server.url}/readyz`)).text())) {
      assert.ok(Date.now() < end, `/readyz never said ${pattern}`);
      await setTimeout(20);
    }
  };
  await becomes(/nobody vouches/);
  halo('recover', 'confirm', '--reason=reviewed', '--yes');
  await becomes(/"status":"ok"/);

  const tab = await open(server, null, 'kills');
  await tab.sees('The database has lost writes.', '.say.bad');
  await tab.sees('are in force again. The list of lost writes has 1 entry.', '.say.bad');
  await tab.sees('It fails.');
  await picture(tab, 'lost-writes');
  await (await tab.go('')).sees('The chain lacks the entries of the lost writes.');
  await tab.sees('halo recover', '.say.bad');
  halo('recover', 'dismiss', '--all', '--reason=reviewed', '--yes');
  await tab.loses('The database has lost writes.');
  await tab.sees('The chain lacks the entries of the lost writes.');
}
