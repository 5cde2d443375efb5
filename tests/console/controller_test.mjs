// Verdicts, gates and effects, as a real controller produces them.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, renameSync, writeFileSync } from 'node:fs';

import { open } from './browser.mjs';
import { Server, listen } from './server.mjs';

const SECOND_EXPERIMENT = `---
apiVersion: halos.dev/v1
kind: Experiment
name: terse
type: canary
axis: traffic
status: running
rings: [stable]
variants:
  - {name: control, weight: 90, control: true}
  - {name: treatment, weight: 10, routes: {large: {upstream: main, model: large-2}}}
metrics:
  primary: {metric: halo.edit.accept_rate, direction: increase}
  guardrails: [{metric: halo.api.error_rate, direction: decrease, maxRegression: 0.05}]
stopping: {method: msprt, alpha: 0.05, minSamples: 100}
`;

/** `server.means` maps metrics to the treatment's mean. The control's is 100. */
async function controller(edit = (documents) => documents) {
  const [clickhouse, hook] = [await listen(), await listen()];
  const server = new Server(
    '--data-dir=data',
    '--policy-dir=policy',
    '--controller',
    `--clickhouse-url=${clickhouse.url}`,
    '--notify-webhook-url-file=hook',
    '--killswitch-key-file=kill.key',
    '--gateway-token-file=scim',
  );
  Object.assign(server, { means: { 'halo.edit.accept_rate': 120 }, hookStatus: 500 });
  clickhouse.server.on('request', (request, response) => {
    const metric = new URL(request.url, clickhouse.url).searchParams.get('param_metric');
    const rows = Object.entries({ control: 100, treatment: server.means[metric] ?? 101 }).map(
      ([variant, mean]) =>
        [mean - 10, mean + 10].map((v) => `${JSON.stringify({ variant, v })}\n`.repeat(100)),
    );
    request.resume().on('end', () => response.end(metric ? rows.flat().join('') : '{"n":0}'));
  });
  hook.server.on('request', (request, response) =>
    request.resume().on('end', () => response.writeHead(server.hookStatus).end()),
  );
  const { folder } = server;
  cpSync(new URL('policy', import.meta.url), `${folder}/policy`, { recursive: true });
  const root = `${folder}/policy/halos.yaml`;
  writeFileSync(root, readFileSync(root, 'utf8').replace('ISSUER', hook.url));
  const documents = `${folder}/policy/documents.yaml`;
  writeFileSync(documents, edit(readFileSync(documents, 'utf8')) + SECOND_EXPERIMENT);
  writeFileSync(`${folder}/hook`, hook.url);
  execFileSync('openssl', ['genpkey', '-algorithm', 'ed25519', '-out', `${folder}/kill.key`]);
  return server.start();
}

async function look(tab, name) {
  await tab.assertAccessible();
  if (process.env.HALO_TEST_SCREENSHOTS) {
    await tab.page.screenshot({
      path: `${process.env.HALO_TEST_SCREENSHOTS}/${name}.png`,
      fullPage: true,
    });
  }
  await tab.page.setViewportSize({ width: 360, height: 844 });
  await tab.assertNoSidewaysScroll();
  await tab.page.setViewportSize({ width: 1440, height: 900 });
}

export async function AVerdictGatesAndEffectsFollowTheController() {
  const tab = await open(controller(), undefined, 'experiments/terse');
  await tab.sees('Better.', '.say');
  await tab.has('.iv.ok[aria-label^="+20, between +17"]');
  await tab.has('.iv.ok[aria-label^="1% worse, between 2."]');
  await tab.sees('Retrying after 1 attempt');
  await look(tab, 'verdict');

  await tab.go('rollouts/smart-everyone');
  await tab.sees('Waiting.', '.say');
  await tab.has('[aria-label="Minimum time: 23 h left"]');
  assert.match(await tab.row('Allows 2% regression').textContent(), /Waiting$/);
  assert.match(await tab.row('Allows 10% regression').textContent(), /Passes$/);
  await look(tab, 'gates');
  await (await tab.go('experiments/smart-next')).sees('The rollout smart-everyone decides');

  await tab.go('effects');
  await tab.sees('1 delivery is failing.');
  await tab.sees('The webhook answered 500.');
  await look(tab, 'effects');
  tab.expected = /ERR_|EventSource/;
  await tab.server.stop();
  Object.assign(tab.server, { means: { 'halo.api.error_rate': 130 }, hookStatus: 200 });
  await tab.server.start();
  await tab.go('rollouts/smart-everyone');
  await tab.sees('Halted for a rollback.', '.say');
  await tab.has('.iv.bad');
  await tab.sees('Killed its experiment', '.tl');
  await look(tab, 'halt');
  await (await tab.go('effects')).sees('Done 3');
  await (await tab.go('')).sees('The rollout smart-everyone has stopped.');
}

export async function AVerdictNamesItsStepAndFollowsApprovalsAndFreezes() {
  const onlyApproval = (text) => text.replace(/bake: 24h\n +gates: .*/, 'gates: {approval: true}');
  const tab = await open(controller(onlyApproval), undefined, 'rollouts/smart-everyone');
  const { server } = tab;
  await tab.sees(/needs an approval. Press “Approve the step”.*Step quarter was/, '.say');
  await tab.assertLooksRight('needs-approval');
  await tab.press('Approve the step…');
  await tab.answer({}, 'Approve the step');
  await tab.sees('No approval or freeze holds it now.', '.say');
  await tab.sees(/Approval.*Passes/, 'tr');

  await server.call('freeze', { frozen: true, reason: 'The database is down.' });
  tab.expected = /ERR_|EventSource/;
  await server.stop();
  await server.start();
  const last = async () => (await server.call('rollouts/smart-everyone')).state.last.reason;
  while (!/frozen/.test(await last())) await new Promise((done) => setTimeout(done, 20));
  await tab.page.reload();
  await tab.sees('Its gates have passed, but changes are frozen.', '.say');
  await server.call('freeze', { frozen: false, reason: 'It is back.' });
  await tab.sees('No approval or freeze holds it now.', '.say');
  await tab.loses('frozen', '.say');

  const path = `${server.folder}/policy/documents.yaml`;
  const merged = readFileSync(path, 'utf8').replace('step: quarter', 'step: half');
  writeFileSync(`${server.folder}/merged`, merged);
  renameSync(`${server.folder}/merged`, path);
  await tab.sees('Step half is not yet evaluated.', '.say');
  await tab.loses('Gates of');
}
