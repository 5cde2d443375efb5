// Searching, filtering, sorting and paging.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { CLUSTERS, company } from './company.mjs';
import { FLEET_TOKEN, Server, bearer } from './server.mjs';

const ONLY_ROW = 'tbody tr:only-child';

export async function TenThousandHostsAreSortedFilteredAndPaged() {
  const server = await new Server('--memory').start();
  const report = (hostname) => server.call('fleet/report', { hostname }, bearer(FLEET_TOKEN));
  let next = 10_000;
  await Promise.all(
    Array.from({ length: 32 }, async () => {
      while (next < 20_000) await report(`host-${next++}`);
    }),
  );
  const tab = await open(server, null, 'fleet');
  await tab.sees('50 of 10,000 shown');
  await tab.follow('Host');
  await tab.has('[aria-sort=descending]');
  await tab.page.reload();
  await tab.press('Show more');
  await tab.sees('100 of 10,000 shown');
  const shown = Array.from({ length: 100 }, (_, i) => `host-${19_999 - i}`);

  await report('newcomer');
  await tab.sees('1 new', 'button');
  assert.deepEqual(await tab.texts('tbody th'), shown);
  await tab.press('1 new');
  await tab.sees('newcomer', 'tbody tr:first-child');
  await tab.fill('Filter', '14321');
  await tab.sees('host-14321', ONLY_ROW);
  await tab.fill('Filter', 'nothing');
  await tab.follow('Clear the filter');
  await tab.sees('50 of 10,001 shown');
  assert.equal(await tab.page.getByLabel('Filter').inputValue(), '');
}

/** The tab lists 210 channels. A click reads one page, and a change only its rows and the total. */
async function followChanges(tab) {
  const { server } = tab;
  const CHANNELS = '/api/hyperfleet/v1/channels';
  const create = (name) => server.call(CHANNELS, { kind: 'Channel', name, spec: {} });
  const listed = async (page) =>
    (await server.call(`${CHANNELS}?order=name+asc&size=100&page=${page}`)).items;
  async function assertReads(reads, step, shown) {
    tab.requests.length = 0;
    await Promise.all([tab.page.waitForResponse(/v1\/channels/), step()]);
    await tab.sees(shown);
    await tab.settle();
    assert.equal(tab.requests.filter((path) => path === CHANNELS).length, reads, String(shown));
  }
  // A list holds new rows back while somebody reads it.
  const stopReading = () =>
    tab.page.evaluate(() => [document.activeElement.blur(), scrollTo(0, 0)]);

  for (const rows of [100, 150]) {
    await assertReads(1, () => tab.press('Show more'), `${rows} of 210 shown`);
  }
  await stopReading();
  const [first, second] = await listed(1);
  const cluster = { kind: 'Cluster', name: 'other', spec: {} };
  await assertReads(2, () => server.call(CLUSTERS, cluster), 'Clusters 1');
  await assertReads(2, () => create('c10a'), '151 of 211 shown');
  await assertReads(2, () => create('last'), '151 of 212 shown');
  const edit = () => server.call(first.href, { spec: { size: 1 } }, undefined, 'PATCH');
  await assertReads(2, edit, /c0\s*2/);
  const remove = () => server.call(second.href, undefined, undefined, 'DELETE');
  await assertReads(2, remove, '150 of 211 shown');
  await assertReads(1, () => tab.press('Show more'), '200 of 211 shown');
  const names = [...(await listed(1)), ...(await listed(2))].map(({ name }) => name);
  assert.deepEqual(await tab.texts('tbody th'), names);
}

export async function ResourcesAndTheAuditShowMore() {
  const server = await new Server('--memory').start();
  await Promise.all(
    Array.from({ length: 210 }, (_, i) =>
      server.call('/api/hyperfleet/v1/channels', { kind: 'Channel', name: `c${i}`, spec: {} }),
    ),
  );
  const tab = await open(server, null, 'resources?kind=Channel');
  await followChanges(tab);
  await tab.go('audit');
  await tab.press('Show older');
  await tab.has('tbody tr:nth-child(216):last-child');
  await tab.fill('Action', 'login');
  await tab.page.click(`${ONLY_ROW} th a`);
  await tab.sees((await server.call('audit?verb=login')).entries[0].hash);
}

export async function FiltersAndPreviewsAnswerQuestions() {
  const tab = await open(company(), 'viewer', 'resources');
  tab.expected = /400.*search=/;
  for (const [search, text, where] of [
    ['prod-01', 'Reconciled', ONLY_ROW],
    ['name = ', '', '[role=alert]'],
    ["labels.region = 'us-east'", 'Failed', ONLY_ROW],
    ['', 'prod-03', 'tbody'],
  ]) {
    await tab.fill('Search resources', search);
    await tab.keys('Enter');
    await tab.sees(text, where);
  }
  await tab.press('Waiting for dns 1');
  await tab.sees('us-east-batch-11', ONLY_ROW);

  await tab.go('fleet?tab=versions');
  await tab.row('beta').getByRole('link').click();
  await tab.press('Drift 1');
  await tab.sees('lt-4471', ONLY_ROW);
  await tab.go('toggles');
  await tab.press('Overdue 1');
  await tab.sees('plan-first', ONLY_ROW);
  for (const [address, text] of [
    ['toggles/web-search', 'On for zoe in ring beta'],
    ['debug', /zoe.*Ringbeta/],
  ]) {
    await tab.go(address);
    await tab.fill('Look up a user', 'zoe');
    await tab.fill('Groups', 'beta');
    await tab.sees(text);
  }
}

export async function TheKeyboardReachesPagesRowsAndSearch() {
  const tab = await open(company(), 'viewer', '');
  await tab.keys('Tab', 'Enter');
  await tab.sees('Overview', 'h1:focus');
  await tab.keys('g', 't');
  await tab.sees('Toggles', 'h1:focus');
  await tab.keys('j', 'j', 'j', 'k', 'Enter');
  await tab.sees('plan-first', 'h1:focus');
  await tab.keys('?');
  await tab.sees('g d Devices', 'dialog');
  await tab.keys('Escape');
  await tab.loses('', 'dialog');
  await tab.keys('/');
  await tab.page.keyboard.insertText('lt-20');
  await tab.sees('lt-20', '[role=option] mark');
  await tab.assertAccessible();
  await tab.keys('ArrowDown', 'Enter');
  await tab.sees('Devices / lt-201', 'h1:focus');
}
