// "Look up a user" gives the answer that the user's own requests get.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { company } from './company.mjs';
import { as } from './server.mjs';

export async function AUserHasTheGroupsThatHaloKnows() {
  const server = await company();
  assert.equal(
    (await server.call('whoami?user=dana@example.com', undefined, as('dana', ['beta']))).ring,
    'beta',
  );
  const tab = await open(server, 'viewer', 'debug');
  await tab.fill('Look up a user', 'DANA@example.com');
  await tab.sees(/dana@example.com\s*Groups\s*beta\s*Ring\s*beta/, '.kv');
  await tab.fill('Groups', 'other');
  await tab.sees(/Groups\s*other\s*Ring\s*stable/, '.kv');

  // He is only in the directory.
  await tab.go('debug?user=gus@example.com');
  await tab.sees(/gus@example.com\s*Groups\s*platform/, '.kv');

  await tab.go('toggles/web-search');
  await tab.fill('Look up a user', 'dana@example.com');
  await tab.sees('On for dana@example.com in ring beta');
}
