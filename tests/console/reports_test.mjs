// What a script under the real runner says reaches an open page.

import { open } from './browser.mjs';
import { MARKUP } from './company.mjs';
import { runAdapter } from './runner.mjs';
import { Server } from './server.mjs';

const SCRIPT = `[ "$HALO_ACTION" = delete ] && exit
case $input in
  *'"size":"large"'*) echo 'The quota is used up. ${MARKUP}' >&2; exit 1 ;;
  *'"size":"medium"'*) echo 'The disk is being made.' >&2; exit 75 ;;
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
  await tab.sees(/Failed in postgres.*The quota is used up\. <img/is, '.head');
  await resize('medium');
  await tab.sees(/Waiting for postgres.*The disk is being made/s, '.head');
  await resize('small');
  await tab.sees('Reconciled', '.head');
  await tab.sees('db.example.com');
  await (await tab.go('resources?kind=Database')).sees('orders', 'tbody');
  await server.call(href, undefined, undefined, 'DELETE');
  await tab.loses('orders', 'tbody');
  await runner.stop();
}
