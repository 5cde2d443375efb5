// The overview, the lists, the detail pages and the command line say the same about one thing.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';

import { open } from './browser.mjs';
import { CLUSTERS, company } from './company.mjs';
import { Server, TOKEN, as, bearer } from './server.mjs';

/** These tests change what others count, so they have a server of their own. */
async function ownServer() {
  const { folder } = await company();
  const server = new Server(
    '--data-dir=data',
    `--policy-dir=${folder}/policy`,
    `--killswitch-key-file=${folder}/kill.key`,
    `--gateway-token-file=${folder}/gateway`,
    '--scim-token-sha256-file=scim',
    '--portal-config=portal.json',
  );
  const portal = {
    ...JSON.parse(readFileSync(`${folder}/portal.json`)),
    sessionKeyFile: `${folder}/secret`,
    oidcClientSecretFile: `${folder}/secret`,
    pubKeyFile: `${folder}/release.pub`,
    policyRepoDir: null,
  };
  writeFileSync(`${server.folder}/portal.json`, JSON.stringify(portal));
  const gateway = bearer(readFileSync(`${folder}/gateway`, 'utf8').trim());
  server.spend = (...records) =>
    server.call('gateway/budget/usage', { batch: randomUUID(), records }, gateway);
  return server.start();
}

/** Enrolls a device, and returns the function that sends its report. */
async function enroll(server, name) {
  const { digest } = await company();
  const { token } = await server.call('launch/laptop', {}, as(name, ['stable']));
  const device = bearer(/deviceToken: (\S+)/.exec(await server.call('enroll', { token }, {}))[1]);
  return (more) =>
    server.call(
      'fleet/report',
      { hostname: `${name}-laptop`, ring: 'stable', digest, ...more },
      device,
    );
}

export async function ADeviceHasOneStateOnAllPages() {
  const tab = await open(ownServer(), 'viewer', '');
  const report = await enroll(tab.server, 'ada');
  await tab.sees('1 device 1 enrolled, 1 not reported yet', '.figures');
  await tab.sees('Nothing needs attention.');
  await (await tab.go('fleet')).sees('1 enrolled device has not');

  await report({ errorCode: 'apply_failed', lastError: 'the disk is full' });
  await (
    await enroll(tab.server, 'ben')
  )();
  await (await tab.go('')).sees('1 device reported an error.');
  await tab.sees(/2 devices 2 enrolled$/, '.figures li');
  await tab.follow('Show devices');
  await tab.sees(/ada-laptopError/, 'tbody tr:only-child');
  await tab.follow('ada-laptop');
  await tab.sees('Its last report has an error. The disk is full.', '.say');
  await tab.assertAccessible();
  await tab.follow('ada@example.com');
  await tab.sees('Their devices are compliant, but one reports an error.');

  await report();
  await (await tab.go('')).sees('Nothing needs attention.');
  // A report is too old for the gateways long before the day after which the overview names it.
  await tab.page.clock.setFixedTime(Date.now() + 3_600_000);
  await (await tab.go('fleet')).sees('ben-laptopNot reporting');
}

export async function AUserOverBudgetNeedsAttentionAndHasSpendAndGroups() {
  const server = await ownServer();
  await server.group('platform', [await server.provision('ada')]);
  const tab = await open(server, 'viewer', '');
  await tab.sees('Nothing needs attention.');
  const others = ['b', 'c', 'd', 'e'].map((name) => ({ subject: `${name}@example.com`, usd: 50 }));
  await server.spend({ subject: 'Ada@example.com', usd: 52.4 }, ...others);
  await tab.sees('ada@example.com has used up the budget daily. Calls are refused.');
  await tab.sees('2 more budget limits are reached.');
  await tab.follow('ada@example.com');
  await tab.sees('$52.40 of $50');
  await tab.sees('Groupsplatform', '.kv');
  await tab.assertAccessible();
  await tab.follow('platform');
  await tab.sees('It has 1 member.');

  // 87.5% and 104.8% round down, and 29% must not, although 100 * 0.29 is just below 29.
  await server.spend(
    { subject: 'f@example.com', usd: 43.75 },
    { subject: 'g@example.com', usd: 14.5 },
  );
  const { stdout } = await promisify(execFile)(
    process.env.HALO,
    ['budget', '--budget=daily', `--server=${server.url}`],
    { env: { HOME: server.folder, HALO_TOKEN: TOKEN } },
  );
  await tab.go('budgets/daily');
  for (const [name, percent] of Object.entries({ ada: 104, f: 87, g: 29 })) {
    assert.match(stdout, new RegExp(`user:${name}@.* ${percent}% `));
    await tab.sees(`${name}@example.com${percent}% used`, '.rows li');
  }
}

export async function TheOverviewDoesNotWaitForTheBudgets() {
  const tab = await open(company(), 'viewer', 'kills');
  let resolve;
  const promise = new Promise((done) => (resolve = done));
  await tab.page.route('**/api/v1/budgets*', resolve);
  await (await tab.go('')).sees('Checking the budgets');
  const route = await promise;
  assert.match(route.request().url(), /limit=3/);
  tab.expected = /503/;
  await route.fulfill({ status: 503 });
  await tab.sees('The budgets could not be read.');
}

export async function WhatIsKilledRunsOnNoPage() {
  const server = await ownServer();
  await enroll(server, 'ada');
  const tab = await open(server, 'viewer', '');
  await tab.sees('1 experiment running', '.figures');
  await server.call('experiments/smart-next/kill', { reason: 'It loops.' });
  await tab.sees('0 experiments running', '.figures');
  await tab.sees('Its experiment is killed');
  await (await tab.go('rollouts')).sees('Its experiment is killed');
  await (await tab.go('debug')).sees('smart-nextKilled');
  await (await tab.go('experiments')).sees('Running 0', '.chip');
  await tab.press('Killed 1');
  await tab.sees('smart-next', 'tbody tr:only-child');
  await (await tab.go('toggles?q=github')).sees(/^1$/, 'td.num');
  await server.call('toggles/github-mcp/kill', { reason: 'It leaks.' });
  await tab.sees(/^0$/, 'td.num');

  const draft = 'experiments/long-context-search-for-very-large-repositories-in-all-regions';
  await server.call(`${draft}/kill`, { reason: 'It must not start.' });
  await (await tab.go(draft)).sees('Killed, and draft in the policy', '.head');
  await (await tab.go('experiments/smart-next')).sees('Killed. Audience', '.head');
}

export async function ANewClusterIsPendingWithoutADuration() {
  const server = await new Server('--data-dir=data').start();
  const tab = await open(server);
  const { id } = await server.call(CLUSTERS, { kind: 'Cluster', name: 'young', spec: {} });
  await (await tab.go(`resources/${id}`)).sees('Pending', '.head');
  assert.doesNotMatch((await tab.texts('.head')).join(), /Pending for/);
}
