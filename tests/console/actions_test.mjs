// Each action, from its button to its effect on the server.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';

import { open } from './browser.mjs';
import { CLUSTERS, MARKUP, company } from './company.mjs';
import { Server } from './server.mjs';

const reasonOf = async (server, name) =>
  (await server.call('killswitch')).killed.find((one) => one.experiment === name)?.reason;

async function killAndRestore(role) {
  const tab = await open(company(), role, 'kills');
  await tab.press('Kill…', tab.row('web-search'));
  await tab.sees('turns off for 4 users', 'dialog');
  await tab.press('Kill web-search');
  await tab.has('textarea[aria-invalid]:focus');
  await tab.assertAccessible();
  await tab.answer({ Reason: 'It is slow.' }, 'Kill web-search');
  await tab.page.hover('.toast');
  assert.equal(await reasonOf(tab.server, 'toggle:web-search'), 'It is slow.');
  await tab.sees('It is slow.');
  await tab.press('Restore');
  await tab.loses('It is slow.');

  await tab.go('experiments/smart-next');
  await tab.press('Kill…');
  await tab.answer({ Reason: MARKUP }, 'Kill smart-next');
  await tab.sees(MARKUP, '.say');
  await tab.press('Restore…');
  await tab.answer({ Reason: `It was the ${role}'s network.` }, 'Restore smart-next');
  await tab.sees(`restored it: It was the ${role}'s network.`);
  assert.equal(await reasonOf(tab.server, 'smart-next'), undefined);
}

export const AnOperatorKillsWithAReasonAndRestores = () => killAndRestore('operator');
export const AnAdminKillsWithAReasonAndRestores = () => killAndRestore('admin');

export async function ADeveloperEnrollsALaptopWithTheCopiedCommand() {
  const tab = await open(company(), 'kim', 'kiosk', {
    permissions: ['clipboard-read', 'clipboard-write'],
  });
  await tab.press('Get a command');
  await tab.sees(/1\d:\d\d/, '[role=timer]');
  await tab.page.clock.setFixedTime(Date.now() + 3_600_000);
  await tab.sees('The command has expired.');
  await tab.press('Get a new command');
  await tab.press('Copy', tab.page.locator('.copy').first());
  await tab.sees('in the clipboard', '.toast');
  const command = await tab.page.evaluate(() => navigator.clipboard.readText());
  await tab.server.enroll('kim', { hostname: 'kims-laptop' }, /[\w-]{40,}/.exec(command)[0]);
  await tab.sees('Your devices are compliant.');
  await tab.sees('Your new device is enrolled.');
  await tab.follow('Codespace');
  await tab.press('Get a link');
  await tab.has('a[href="https://spaces.example.com/stable"]');
}

export async function EachRoleLaunchesEachEnvironment() {
  const { folder } = await company();
  const server = new Server('--memory', '--policy-dir=.', '--portal-config=portal.json');
  const portal = {
    ...JSON.parse(readFileSync(`${folder}/portal.json`)),
    sessionKeyFile: `${folder}/secret`,
    pubKeyFile: `${folder}/release.pub`,
    oidcClientSecretFile: null,
    policyRepoDir: null,
    registryPlainHTTP: false,
    devcontainerFeature: 'features.example.com/halos:1',
    coderURL: 'https://coder.example.com/{user}',
  };
  const roles = ['viewer', 'operator', 'approver', 'auditor', 'admin'];
  const policy = {
    org: 'acme',
    provider: 'anthropic',
    models: { default: 'small-1' },
    identity: { roles: Object.fromEntries(roles.map((role) => [role, [role]])) },
    selfService: { enabled: true, launchers: ['laptop', 'devcontainer', 'codespaces', 'coder'] },
  };
  writeFileSync(`${server.folder}/portal.json`, JSON.stringify(portal));
  writeFileSync(`${server.folder}/halos.yaml`, JSON.stringify(policy));
  await server.start();
  for (const role of ['developer', ...roles]) {
    const tab = await open(server, role, 'kiosk');
    for (const [launcher, button, result] of [
      ['Laptop', 'Get a command', 'text=/enroll.sh/'],
      ['Codespace', 'Get a link', 'a[href^="https://spaces.example.com/ring"]'],
      ['Dev container', 'Get a file', 'text=features.example.com/halos:1'],
      ['Coder', 'Get a link', `a[href="https://coder.example.com/${role}%40example.com"]`],
    ]) {
      await tab.follow(launcher);
      await tab.press(button);
      await tab.has(result);
    }
  }
}

export async function AnAdminDecidesTheRequestOfEachRole() {
  const desk = await open(company(), 'admin', 'approvals');
  for (const role of ['viewer', 'operator', 'approver', 'auditor']) {
    const home = await open(company(), role, 'kiosk');
    await home.press('Ask…', home.row('MCP server tickets'));
    await home.answer({ Reason: `The ${role} needs it.` }, 'Send the request');
    await desk.go(`approvals?q=${role}@`);
    await desk.press('Deny…', desk.row(`The ${role} needs it.`));
    await desk.answer({ Reason: 'Ask again in May.' }, 'Deny the request');
    await home.sees('Ask again in May.');
  }
  await desk.server.request('quinn', 'model', 'large');
  await desk.go('approvals?q=quinn@');
  await desk.press('Approve', desk.row('quinn@example.com'));
  await desk.sees('a policy owner must apply this change.', '.toast');
}

export async function AnAdminEndsAUsersDeviceSessionsAndCredentials() {
  const tab = await open(company(), 'admin', 'users/lee@example.com');
  const lee = await open(company(), 'lee', 'debug');
  const laptop = await tab.server.enroll('lee', { hostname: 'stolen' });
  await tab.press('Revoke…', tab.row('stolen'));
  await tab.fill('Reason', 'It was stolen.');
  await tab.press('Revoke the device');
  await tab.sees('Type the name exactly', 'dialog');
  await laptop.report();
  await tab.answer({ 'to confirm': 'stolen' }, 'Revoke the device');
  await assert.rejects(laptop.report(), /unauthorized/);
  await tab.go(`devices/${laptop.id}`);
  await tab.sees('admin@example.com revoked it just now: It was stolen.', '.say');
  await tab.assertLooksRight('revoked-device');
  await tab.go('users/lee@example.com');

  await tab.press('End sessions…');
  await tab.answer({}, 'End all sessions');
  await lee.sees('Your session has ended.');
  await tab.press('Revoke credentials…');
  await tab.answer(
    { Reason: 'Lee left.', 'to confirm': 'lee@example.com' },
    'Revoke the credentials',
  );
  await tab.sees('Lee left.');

  await tab.go('revocations');
  await tab.press('Revoke credentials…');
  await tab.page.selectOption('dialog select', 'jti');
  await tab.answer({ 'Credential id': 'Zk3_x', Reason: 'It leaked.' }, 'Revoke the credentials');
  assert.equal((await tab.server.call('revocations')).revocations[0].jti, 'Zk3_x');
  await tab.go('fleet?tab=revoked');
  await tab.sees('lee@example.com');
}

export async function AServerWithOnlyAPolicySaysWhatItLacks() {
  const server = new Server('--memory', `--policy-dir=${(await company()).folder}/policy`);
  const tab = await open(server.start(), null, '');
  for (const [address, text] of Object.entries({
    '': 'Nothing needs attention.',
    kills: 'This server has no key to sign kills.',
    releases: 'No registry is configured.',
    kiosk: 'The launcher laptop is not configured',
    'toggles/web-search': 'set policyRepoDir in the portal file',
  })) {
    await (await tab.go(address)).sees(text);
    await tab.loses(/Kill|Propose/, 'main .btn');
  }
}

export async function APlainServerKillsByNameAndManagesResources() {
  const tab = await open(new Server('--memory').start(), null, '');
  await tab.sees('There are no resources yet.');
  for (const [address, text] of Object.entries({
    kiosk: 'You are in no ring.',
    fleet: 'No device has reported',
    users: 'Nobody has enrolled',
    'users/root': '127.0.0.1',
    revocations: 'No credential is revoked.',
    audit: 'Chain intact',
    toggles: 'This page needs a policy.',
    nowhere: 'No page has this',
    kills: 'Nothing is killed.',
  })) {
    await (await tab.go(address)).sees(text);
  }
  await tab.press('Kill by name…');
  await tab.answer({ Name: 'checkout', Reason: 'It fails.' }, 'Kill it');
  assert.equal(await reasonOf(tab.server, 'checkout'), 'It fails.');

  await tab.go('resources');
  await tab.press('Create cluster…');
  await tab.answer({ Name: 'demo', Spec: '{"seed": 9007199254740993}' }, 'Create the cluster');
  await tab.go(`resources/${(await tab.server.call(CLUSTERS)).items[0].id}`);
  await tab.sees('9007199254740993');
  await tab.press('Create node pool…');
  await tab.answer({ Name: 'workers' }, 'Create the node pool');
  await tab.press('Delete…');
  await tab.answer({ Reason: 'Zürich has closed.', 'to confirm': 'demo' }, 'Delete the cluster');
  await tab.sees('Deleting');
  await tab.sees('Deleted by root Zürich has closed.');
  await tab.go('resources?kind=NodePool');
  await tab.sees(/workers.*Deleting/);
}
