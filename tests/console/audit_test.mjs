// The audit's search and its CSV, which must agree with `halo audit list`.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

import { open } from './browser.mjs';
import { CLUSTERS, company } from './company.mjs';
import { Server, TOKEN, as, bearer } from './server.mjs';
import { serveTeams } from './teams.mjs';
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
  return csvOf(await download);
}

/** Excel needs the mark in front to read the file as UTF-8. */
async function csvOf(download) {
  const bytes = readFileSync(await download.path());
  assert.deepEqual([...bytes.subarray(0, 3)], [0xef, 0xbb, 0xbf]);
  return String(bytes.subarray(3));
}

async function fillEnd(tab, label, at) {
  const [date, clock] = inKolkata(at).split('T');
  await tab.fill(`${label} date`, date);
  await tab.settle();
  await tab.fill(`${label} time`, clock);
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
  await fillEnd(tab, 'From', start);
  await fillEnd(tab, 'To', lastSecond);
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
    ['since=noon', 'noon is not a date'],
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

export async function TheExportHasWhatTheFormSaysAndADateIsAWholeDay() {
  const server = await new Server('--memory').start();
  for (const name of ['east', 'west'])
    await server.call(CLUSTERS, { kind: 'Cluster', name, spec: {} });
  const { time } = (await server.call('audit?about=west')).entries[0];
  const tab = await open(server, undefined, 'audit?target=east', { timezoneId: 'Asia/Kolkata' });
  tab.expected = /401/;

  // Both happen in one task, so the pause after typing cannot end between them.
  const download = tab.page.waitForEvent('download');
  await tab.page.getByLabel('Target').evaluate((input) => {
    input.value = 'west';
    input.dispatchEvent(new Event('input', { bubbles: true }));
    [...document.querySelectorAll('button')].find((one) => /Export/.test(one.textContent)).click();
  });
  await tab.answer({}, 'Download');
  assert.equal(await csvOf(await download), listed(server, '--target=west'));

  const day = (offset) =>
    inKolkata(new Date(Date.parse(time) + offset * 864e5).toISOString()).slice(0, 10);
  for (const [label, other] of [
    ['From date', day(1)],
    ['To date', day(-1)],
  ]) {
    await tab.fill(label, other);
    await tab.sees(label === 'To date' ? 'lies before its start' : 'No entry matches.');
    await tab.fill(label, day(0));
    await tab.sees('west', ONLY_ROW);
  }
  const query = new URLSearchParams(tab.page.url().split('?')[1]);
  assert.deepEqual(
    [inKolkata(query.get('since')), inKolkata(query.get('until'))],
    [`${day(0)}T00:00`, `${day(0)}T23:59:59`],
  );

  await tab.page.getByLabel('From time').pressSequentially('11');
  await tab.page.getByLabel('Target').focus();
  await tab.sees('This is unfinished', 'small:visible');
  await tab.press('Export CSV…');
  await tab.has('input[type=time]:focus');
  await tab.loses('', 'dialog');

  const utcDay = time.slice(0, 10);
  await (await tab.go('audit?since=2999-01-01')).sees('No entry matches.');
  await (await tab.go(`audit?target=west&since=${utcDay}&until=${utcDay}`)).sees('west', ONLY_ROW);
}

async function assertFinds(tab, query, text) {
  await (await tab.go('audit?actor=ingri')).sees('No entry matches.');
  await (await tab.go(`audit?${encodeURI(query)}`)).sees(text, 'tbody');
}

export async function EachNameOfAUserOrADeviceFindsItsEntries() {
  const server = await company();
  const shortId = server.laptop.id.slice(0, 8);
  const tab = await open(server, 'auditor', 'audit');
  for (const query of [
    'actor=ALICE@example.com',
    'actor=alice moreau',
    'actor=alice',
    'target=LT-4471',
    `target=${shortId}`,
  ]) {
    await assertFinds(tab, `action=enroll&${query}`, shortId);
    await tab.loses('bob@example.com', 'tbody');
  }
  const { entries } = await server.call('audit?limit=500');
  for (const word of ['request', 'user', 'deny']) {
    const wanted = entries.filter(({ action }) => action.split('.').includes(word));
    assert.ok(wanted.length > 0, word);
    const until = entries.at(-1).seq;
    const found = await server.call(
      `audit?limit=500&since=${entries[0].seq - 1}&until=${until}&verb=${word}`,
    );
    assert.deepEqual(found.entries, wanted);
  }
  await assertFinds(tab, 'action=Request&actor=noor', 'tickets');
}

export async function AnActorIsFoundHoweverItsEntriesSpellIt() {
  const { server } = await serveTeams('kind: Halos\norg: acme\nidentity: {adminGroups: [admin]}\n');
  const create = (name, by) =>
    server.call(CLUSTERS, { kind: 'Cluster', name, spec: {}, tenancy: { team: 'pay' } }, by);
  const { token } = await server.call('service-tokens', { name: 'builder', role: 'admin' });
  await create('built', bearer(token));
  await create('first', as('Åsa', ['admin']));
  await create('second', as('åsa', ['admin']));
  const tab = await open(server, 'admin', encodeURI('users/åsa@example.com'));
  await tab.follow('What they did');
  await tab.sees(/second.*first/, 'tbody');
  await assertFinds(tab, 'actor=ÅSA@example.com', /second.*first/);
  await assertFinds(tab, 'actor=builder', 'built');
}
