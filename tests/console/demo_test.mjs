// The banner of the demo.

import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';

import { open } from './browser.mjs';
import { Server } from './server.mjs';

export async function OnlyTheDemosOrgGetsTheBanner() {
  const server = new Server('--data-dir=data', '--policy-dir=policy');
  const policy = `${server.folder}/policy`;
  cpSync(new URL('../../tools/demo/policy', import.meta.url), policy, { recursive: true });
  const tab = await open(server.start(), undefined, '');
  assert.doesNotMatch(await tab.page.textContent('main'), /This is a demo/);

  const root = readFileSync(`${policy}/halos.yaml`, 'utf8');
  writeFileSync(`${policy}/halos.yaml`, root.replace('org: example', 'org: halo-demo'));
  await tab.sees('This is a demo.', '.say');
  await (await tab.go('kills')).sees('This is a demo.', '.say');
  await tab.assertAccessible();
  await tab.page.setViewportSize({ width: 360, height: 844 });
  await tab.assertNoSidewaysScroll();
}
