// `halo login` with the real provider and the console's page.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, statSync } from 'node:fs';
import { request } from 'node:http';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';

import { newTab } from './browser.mjs';
import { company } from './company.mjs';
import { listen, makeFolder, start } from './server.mjs';

/** Returns a user's machine, whose `halo` has a home of its own. */
function machine(variables) {
  const home = makeFolder();
  const env = { PATH: process.env.PATH, HOME: home, XDG_CONFIG_HOME: home, ...variables };
  return {
    contexts: `${home}/halo-contexts/contexts.json`,
    halo: async (...words) => (await promisify(execFile)(process.env.HALO, words, { env })).stdout,
    async logIn(...words) {
      const command = [process.env.HALO, 'login', ...words];
      const { child, found } = await start(command, /Your code is (.*\n.*)\n/, { env });
      const [code, address] = [found.slice(0, 9), found.split('\n')[1].trim()];
      return { code, address, exited: once(child, 'exit').then(([status]) => status) };
    },
  };
}

export async function TheBrowserLogsInAtTheProviderAndConfirms() {
  const server = await company();
  // This program stands in for the desktop, and hands the address to Chromium.
  const desktop = await listen();
  const opened = once(desktop.server, 'request');
  const opener = `${makeFolder({ open: `#!/bin/sh\ncurl -sH "Open: $1" ${desktop.url}\n` })}/open`;
  chmodSync(opener, 0o700);
  const laptop = machine({ BROWSER: opener });
  const { code, address, exited } = await laptop.logIn(server.url);
  const [{ headers }, response] = await opened;
  response.end();
  desktop.server.close();
  assert.equal(headers.open, address);

  const tab = await newTab(server);
  await tab.page.goto(headers.open);
  await tab.follow('Log in with your company account');
  await tab.sees(code, 'dl');
  await tab.sees('olga@example.com', 'dl');
  await tab.assertAccessible();
  await tab.press('Confirm');
  await tab.sees('The command line is logged in.');
  await tab.assertAccessible();
  assert.equal(await exited, 0);
  assert.equal(statSync(laptop.contexts).mode & 0o777, 0o600);
  assert.match(await laptop.halo('me'), /olga@example.com[^]*roles +viewer/);
}

export async function ACodeFromAMachineWithoutABrowserIsTypedOnAPhone() {
  const server = await company();
  const remote = machine();
  const { code, address, exited } = await remote.logIn(server.url, '--no-browser');
  const tab = await newTab(server, undefined, { viewport: { width: 360, height: 740 } });
  tab.expected = /404.*cli-logins\/lookup/;
  await tab.page.goto(address);
  await tab.follow('Log in with your company account');
  await tab.fill('Code', 'AAAA-AAAA');
  await tab.press('Continue');
  await tab.sees('The code is wrong', '[role=alert]');
  await tab.assertAccessible();
  await tab.fill('Code', code.toLowerCase());
  await tab.press('Continue');
  await tab.sees(code, 'dl');
  await tab.assertNoSidewaysScroll();
  await tab.press('Confirm');
  assert.equal(await exited, 0);
  assert.match(await remote.halo('context'), /olga@example.com +session/);
}

export async function AnOperatorsSessionConfirmsButALinkFromElsewhereFillsInNoCode() {
  const server = await company();
  const sent = request(`${server.url}/auth/cli/start`, {
    method: 'POST',
    localAddress: '127.0.0.2',
    agent: false,
  });
  const elsewhere = await json((await once(sent.end('{}'), 'response'))[0]);
  const tab = await (await newTab(server)).go(`cli?code=${elsewhere.code}`);
  await tab.logIn();
  await tab.has('input[name=code]');
  assert.equal(await tab.page.getByLabel('Code').inputValue(), '');
  await tab.fill('Code', elsewhere.code);
  await tab.press('Continue');
  await tab.sees('This browser has another address.');
  await tab.press('Deny');
  await tab.sees('The login is denied.');

  const laptop = machine();
  const { code, exited } = await laptop.logIn(server.url);
  await tab.press('Enter another code');
  await tab.fill('Code', code);
  await tab.press('Continue');
  await tab.press('Confirm');
  assert.equal(await exited, 0);
  assert.match(await laptop.halo('me'), /user +root/);
}
