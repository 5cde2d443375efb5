// What a script under the real runner says reaches an open page.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { MARKUP } from './company.mjs';
import { runAdapter } from './runner.mjs';
import { Server } from './server.mjs';
import { picture, serveTeams, visit } from './teams.mjs';

const SCRIPT = `case $HALO_ACTION$input in
  delete*'"size":"locked"'*) echo 'The disk is locked.' >&2; exit 1 ;;
  delete*) exit ;;
  *'"size":"large"'*) seq -f 'step %g' 40 >&2; echo 'The quota is used up. ${MARKUP}' >&2; exit 1 ;;
  *'"size":"medium"'*) seq -f 'step %g' 3 >&2; echo 'The disk is being made.' >&2; exit 75 ;;
esac
echo '{"host": "db.example.com"}'`;

export async function APageFollowsAScriptFromFailureToTeardown() {
  const server = await new Server('--memory').start();
  const kind = 'Database';
  const definition = { kind, plural: 'databases', required_adapters: ['postgres'] };
  await server.call('kinds/Database', definition, undefined, 'PUT');
  const { id, href } = await server.call('/api/hyperfleet/v1/databases', {
    kind,
    name: 'orders',
    spec: { size: 'large' },
  });
  const resize = (size) => server.call(href, { spec: { size } }, undefined, 'PATCH');
  const tab = await open(server, undefined, `resources/${id}`);
  const runner = await runAdapter(server, 'postgres', kind, SCRIPT);
  await tab.sees(/Failed in postgres\. The quota is used up\. <img/is, '.head');
  await tab.sees('The quota is used up', 'tr:has-text("PostgresSuccessful")');
  assert.equal((await tab.texts('main'))[0].match(/step 39/g).length, 1);
  await tab.sees(/step 39.*The quota is used up/s, 'tr:has-text("failed")');
  await picture(tab, 'long-failure');
  await (await tab.go('')).sees('orders failed in postgres. The quota is used up.');
  await tab.go(`resources/${id}`);
  await resize('medium');
  await tab.sees(/Waiting for postgres\. The disk is being made/s, '.head');
  await resize('small');
  await tab.sees('Reconciled', '.head');
  await tab.sees('db.example.com');
  await (await tab.go('resources?kind=Database')).sees('orders', 'tbody');
  await server.call(href, undefined, undefined, 'DELETE');
  await tab.loses('orders', 'tbody');

  const locked = await server.call('/api/hyperfleet/v1/databases', {
    kind,
    name: 'archive',
    spec: { size: 'locked' },
  });
  await runner.reported(locked);
  await server.call(locked.href, undefined, undefined, 'DELETE');
  await tab.sees('Deletion failed in postgres', 'tbody');
  await tab.assertLooksRight('failed-deletion');
  await tab.go(`resources/${locked.id}`);
  await tab.sees(/Deletion failed in postgres\..*The disk is locked/s, '.head');
  await (await tab.go('')).sees('The deletion of archive failed in postgres.');
  await runner.stop();
}

const POLICY = `kind: Halos
org: acme
identity:
  adminGroups: [admin]
  teams: [{groups: [paula], role: editor, tenant: {team: pay}}]
`;
const NOISY = `exec >&2; case $input in
  *framed*) printf '\\033[31m%s\\033[0m\\n' ╷ '│ Error: no quota' '│ ' '│   on main.tf line 3' ╵ ;;
  *plain*) printf '%s\\n' Planning 'Error: no zone' '  on main.tf line 1' '   1: resource {' ;;
  *) set -x; echo The disk is full. ;;
esac; exit 1`;

export async function TheCauseIsTheLastLineThatSaysSomething() {
  const { server } = await serveTeams(POLICY);
  const kind = 'Database';
  const definition = { kind, plural: 'databases', required_adapters: ['postgres'] };
  await server.call('kinds/Database', definition, undefined, 'PUT');
  const runner = await runAdapter(server, 'postgres', kind, NOISY);
  const causes = new Map();
  for (const [name, cause] of [
    ['framed', 'Error: no quota'],
    ['plain', 'Error: no zone'],
    ['traced', 'The disk is full.'],
  ]) {
    const body = { kind, name, spec: {}, tenancy: { team: 'pay' } };
    const resource = await server.call('/api/hyperfleet/v1/databases', body);
    await runner.reported(resource);
    causes.set(resource.id, cause);
  }
  await runner.stop();
  for (const user of ['admin', 'paula']) {
    const tab = await visit(server, user);
    for (const cause of causes.values()) await tab.sees(`failed in postgres. ${cause}`);
    if (process.env.HALO_TEST_SCREENSHOTS) await tab.assertLooksRight(`causes-${user}`);
    for (const [id, cause] of causes) {
      await (await tab.go(`resources/${id}`)).sees(`Failed in postgres. ${cause}`, '.head');
      if (process.env.HALO_TEST_SCREENSHOTS) await tab.assertLooksRight(`cause-${id}-${user}`);
    }
  }
}
