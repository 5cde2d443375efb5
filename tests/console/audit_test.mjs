// The audit's search and its CSV, which must agree with `halo audit list`.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

import { open } from './browser.mjs';
import { CLUSTERS, company } from './company.mjs';
import { Server, TOKEN } from './server.mjs';
import { inKolkata, nextSecond } from './times.mjs';

const ONLY_ROW = 'tbody tr:only-child';
const FORMULAS = [
  '=1+1',
  '@SUM(A1)',
  '-2',
  '+3',
  'a;=4',
  'b; "＝5',
  'c;\t=6',
  'd;\u202e=7',
  'e\r\n=8',
];

async function exported(tab) {
  const download = tab.page.waitForEvent('download');
  await tab.press('Export CSV…');
  await tab.answer({}, 'Download');
  return readFileSync(await (await download).path(), 'utf8');
}

const listed = ({ url, folder }, ...flags) =>
  execFileSync(process.env.HALO, ['audit', 'list', '--limit=1000', '-o', 'csv', ...flags], {
    env: { HOME: folder, HALO_SERVER: url, HALO_TOKEN: TOKEN },
    encoding: 'utf8',
  });

export async function ASearchAndItsCsvMatchTheCommandLine() {
  const server = await new Server('--memory').start();
  const create = (name) => server.call(CLUSTERS, { kind: 'Cluster', name, spec: {} });
  const { href, id } = await create('europe-prod');
  // A report has no audit entry, so transactions and seqs differ from here on.
  const conditions = ['Available', 'Applied', 'Health'].map((type) => ({ type, status: 'True' }));
  await server.call(`${href}/statuses`, { adapter: 'dns', observed_generation: 1, conditions });
  const start = await nextSecond();
  await server.call(href, undefined, undefined, 'DELETE');
  const end = await nextSecond();
  const lastSecond = new Date(Date.parse(end) - 1000).toISOString();
  await server.call(`${href}/force-delete`, { reason: 'It is stuck.' });
  for (const reason of FORMULAS) {
    await server.call('revocations', { subject: reason.replace(/\s/g, ''), reason });
  }
  await Promise.all(Array.from({ length: 500 }, (_, i) => create(`europe-prod-${i}`)));

  const options = { timezoneId: 'Asia/Kolkata' };
  const tab = await open(server, undefined, 'audit?target=europe-prod', options);
  tab.expected = /401/;
  await tab.has('tbody tr:nth-child(3):last-child');
  await tab.fill('Action', 'delete');
  await tab.sees('resource.delete', ONLY_ROW);
  await tab.page.click(`${ONLY_ROW} th a`);
  const { items } = await server.call(`${href}/history`);
  await tab.has(`dd a[href="#/transactions/${items[1].tx}"]`);
  assert.equal(await exported(tab), listed(server, '--target=europe-prod', '--action=delete'));

  await tab.go('audit');
  await tab.fill('From', inKolkata(start));
  await tab.fill(/^To/, inKolkata(lastSecond));
  await tab.sees('resource.delete', ONLY_ROW);
  assert.ok(tab.page.url().includes(`since=${encodeURIComponent(start)}`));
  assert.equal(await exported(tab), listed(server, `--since=${start}`, `--until=${end}`));
  await tab.page.getByLabel('Period').selectOption('Last hour');
  await tab.fill('Target', id);
  await tab.has('tbody tr:nth-child(3):last-child');
  await tab.page.click('tbody th a');
  await tab.sees('Previous hash');
  await tab.assertLooksRight('audit', () => tab.sees('europe-prod', 'td :visible'));
  for (const [query, text] of [
    [`since=${end}&until=${lastSecond}`, 'lies before its start'],
    ['since=noon', 'noon is not a time'],
    ['since=2999-01-01T00:00:00Z', 'No entry matches.'],
  ]) {
    await (await tab.go(`audit?${query}`)).sees(text);
  }

  await (await tab.go('audit')).sees('Show older');
  const all = await exported(tab);
  assert.equal(all, listed(server));
  assert.ok(all.split('\r\n').length > 510 && all.includes(`"'=1+1"`));
  assert.doesNotMatch(all, /[,;][\s"]*[-=+@＝]/);
  await assert.rejects(
    tab.page.evaluate(async () =>
      (await import('/console/shared/audit_search.js')).csvLines({}, 505),
    ),
    /More than 505 entries match/,
  );
  await tab.page.route(/audit\?.*since=0/, (route) =>
    route.fulfill({ json: { entries: [], verified: false, verifyError: 'seq 2: wrong hash' } }),
  );
  await tab.press('Export CSV…');
  await tab.press('Download');
  await tab.sees('Nothing was exported, because the chain is broken', '#mistake');
  await tab.assertAccessible();
}

export async function AnAuditorExportsAndHasNoLinks() {
  const tab = await open(company(), 'auditor', 'audit?target=eu-west-prod-03&action=patch');
  await tab.page.click(`${ONLY_ROW} th a`);
  await tab.sees('Previous hash');
  assert.deepEqual(await tab.texts('td a'), []);
  assert.match(await exported(tab), /^seq,.*\r\n.*"resource.patch".*"eu-west-prod-03".*\r\n$/);
}
