// Pages follow the server, and say so when they cannot.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';

import { newTab, open } from './browser.mjs';
import { company } from './company.mjs';
import { Server, postgres } from './server.mjs';

export async function AChangeKeepsTypingFocusScrollAndDialogs() {
  const tab = await open(company(), 'operator', 'kills', {
    viewport: { width: 1440, height: 400 },
  });
  await tab.page.getByLabel('Filter').pressSequentially('dev');
  await tab.loses('smart-next');
  await tab.page.evaluate(() => scrollTo(0, 20));
  await tab.server.call('toggles/plan-first/kill', { reason: 'Somebody else did it.' });
  await tab.sees('Somebody else did it.');
  await tab.sees('1 kill more', '#announcer');
  assert.equal(await tab.page.evaluate(() => scrollY), 20);
  await tab.keys('-');
  assert.equal(await tab.page.inputValue(':focus'), 'dev-');

  await tab.press('Kill…', tab.row('web-search'));
  await tab.page.keyboard.type('Half a');
  await tab.server.call('toggles/plan-first/unkill', {});
  await tab.loses('Somebody else did it.');
  assert.equal(await tab.page.inputValue('dialog :focus'), 'Half a');
  await tab.keys('Escape');
  await tab.press('Discard');
  await tab.has('[aria-description=web-search]:focus');
}

export async function AQuietPageAsksForNothing() {
  const tab = await newTab(
    await new Server('--memory', '--dev-insecure-user=dev', '--dev-insecure-admin').start(),
  );
  await tab.page.clock.install();
  await tab.go('kiosk');
  await tab.sees('Authentication is off.');
  await tab.settle();
  tab.requests = [];
  // A minute passes. Changes that the page does not show stand in for the stream's heartbeat.
  for (const name of 'abcd') {
    await tab.server.call('/api/hyperfleet/v1/channels', { kind: 'Channel', name, spec: {} });
    await tab.sees(`transaction ${(await tab.server.call('streams')).tx}`, '.live');
    await tab.page.clock.runFor(15_000);
  }
  assert.deepEqual(tab.requests, []);
}

export async function SevenTabsShareOneStream() {
  const first = await open(new Server('--memory').start(), null, 'kills');
  const tabs = [first];
  while (tabs.length < 7) tabs.push(await first.another('kills'));
  await first.server.call('toggles/one/kill', { reason: 'All tabs see this.' });
  for (const tab of tabs) await tab.sees('All tabs see this.');
  await tabs.pop().page.goto('about:blank');
  await first.server.call('toggles/two/kill', { reason: 'Another tab took over.' });
  await first.sees('Another tab took over.');
}

export async function AHiddenTabClosesItsStreamAndCatchesUp() {
  const tab = await open(new Server('--memory').start(), null, 'kills');
  // A browser without windows never hides a tab by itself.
  const hide = (hidden) =>
    tab.page.evaluate((value) => {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, hidden);
  await Promise.all([
    tab.page.waitForEvent('requestfailed', (request) => request.url().endsWith('/changes')),
    hide(true),
  ]);
  await tab.server.call('toggles/one/kill', { reason: 'Nobody was looking.' });
  await hide(false);
  await tab.sees('Nobody was looking.');
}

export async function AnEditOfThePolicyChangesRolesAtOnce() {
  const tab = await open(company(), 'viewer', 'toggles');
  tab.expected = /403/; // A load may be under way when the role goes.
  const file = `${tab.server.folder}/policy/halos.yaml`;
  const before = readFileSync(file, 'utf8');
  try {
    writeFileSync(file, 'org: [');
    await tab.sees('The newest policy does not load.');
    writeFileSync(file, before.replace('[viewer]', '[others]'));
    await tab.sees('This page needs the role viewer.');
  } finally {
    writeFileSync(file, before);
  }
  await tab.sees('web-search');
}

export async function ThePolicyPageNamesWhatIsNotEnforced() {
  const tab = await open(company(), 'viewer', 'policy');
  const file = `${tab.server.folder}/policy/halos.yaml`;
  const before = readFileSync(file, 'utf8');
  try {
    writeFileSync(file, `${before}\nvendorAdmin: {a: b}\n`);
    await tab.sees('Halo carries vendorAdmin into the snapshot and does not enforce it.');
  } finally {
    writeFileSync(file, before);
  }
}

export async function AFreezeShowsABannerWhileItHolds() {
  const tab = await open(company(), 'viewer', 'policy');
  const file = `${tab.server.folder}/policy/halos.yaml`;
  const before = readFileSync(file, 'utf8');
  const freeze = '{name: long, reason: The audit runs, start: 2020-01-01, end: 2999-01-01}';
  try {
    writeFileSync(file, `${before}\ngovernance: {freezes: [${freeze}]}\n`);
    await tab.sees('Rollouts and experiments are frozen.');
    await tab.sees('The audit runs');
  } finally {
    writeFileSync(file, before);
  }
}

export async function AKillWorksWhenOnlyTheStreamIsBlocked() {
  const tab = await newTab(await new Server('--memory').start());
  tab.expected = /changes$/;
  await tab.page.route('**/changes', (route) => route.abort());
  await (await tab.go('kills')).logIn();
  await tab.sees('Live updates do not arrive.', '[data-stale] main');
  await tab.press('Kill by name…');
  await tab.answer({ Name: 'checkout', Reason: 'It fails.' }, 'Kill it');
  await tab.sees('It fails.');
}

async function outage(server, begin, end) {
  await server.call('toggles/one/kill', { reason: 'This stays readable.' });
  const tab = await open(server, null, 'kills');
  await tab.sees('This stays readable.');
  tab.expected = /Failed to load resource/;
  await begin();
  await tab.sees('The page is read-only until it reconnects.', '[data-stale] main');
  await tab.sees('This stays readable.');
  await tab.sees('Restore…', 'button:disabled');
  await tab.press('root');
  await tab.press('Log out everywhere');
  await tab.sees('You are still logged in.', '.toast');
  await tab.go('audit');
  await tab.sees('Audit log could not be loaded.');
  await end();
  await tab.sees('Chain intact', 'html:not([data-stale]) main');
}

export async function APageIsStaleWhileTheServerIsAway() {
  const server = await new Server('--data-dir=data').start();
  await outage(server, server.kill, () => server.start());
}

export async function APageIsStaleWhileTheStoreIsAway() {
  const store = postgres();
  await store.start();
  const server = await new Server(
    `--database-url-file=${store.urlFile}`,
    '--auto-migrate',
    '--database-request-timeout=3s',
  ).start();
  await outage(server, store.stop, store.start);
  await server.kill();
}
