// With many resources, each list, filter and count of the console agrees with the API.
// HALO_TEST_CONSOLE_RESOURCES sets their number. The test prints how long each page took.

import assert from 'node:assert/strict';

import { KINDS, estate, readAll } from './estate.mjs';
import { as } from './server.mjs';
import { visit } from './teams.mjs';

const SIZE = Number(process.env.HALO_TEST_CONSOLE_RESOURCES) || undefined;
/** These pairs have what the user types, and the search of the API that it means. */
const SEARCHES = [
  ['', ''],
  ['1', "name ilike '%1%'"],
  ["labels.tier = 'prod'", "labels.tier = 'prod'"],
];
const CHIPS = {
  ':reconciled': 'Reconciled',
  ':pending': 'Pending',
  ':failed': 'Failed',
  dns: 'Waiting for dns',
  acme: 'Waiting for acme',
};
const STATES = [':reconciled', ':pending', ':failed'];

const number = (value) => value.toLocaleString('en-US');
const ofKind = (all, kind) => all.filter((one) => kind === '*' || one.kind === kind);
const withWait = (all, wait) =>
  all.filter(({ state, waits }) => !wait || state === wait || waits.includes(wait));

/** It runs in the page, because the driver notices the end of a load up to half a second late. */
function timeLoads() {
  let start;
  new MutationObserver(() => {
    if (document.querySelector('main[aria-busy]')) start ??= performance.now();
    else [window.lastLoadMs, start] = [performance.now() - start, undefined];
  }).observe(document.querySelector('main'), { attributeFilter: ['aria-busy'] });
}

class Walk {
  times = [];

  constructor(tab, user, standings) {
    Object.assign(this, { tab, user, standings });
  }

  async timed(name, step) {
    await step();
    const ms = await this.tab.page.evaluate(() => window.lastLoadMs);
    this.times.push([Math.round(ms), `${this.user}: ${name}`]);
  }

  go(page, query = {}) {
    const given = new URLSearchParams(Object.entries(query).filter(([, value]) => value));
    const address = `${page}?${given}`;
    return this.timed(`#/${decodeURIComponent(address).replace(/\?$/, '')}`, () =>
      this.tab.go(address),
    );
  }

  /** Asks the resource API as the same user, and sorts by name. */
  async ask(search) {
    const params = { search, size: 100, fields: 'name,kind,tenancy' };
    const all = await readAll(this.tab.server, 'resources', params, as(this.user));
    return all
      .map((one) => ({ ...one, ...this.standings.get(one.id) }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async assertRows(all, most = 50) {
    const { tab } = this;
    const wanted = all.slice(0, most);
    const words = (await tab.texts('tbody .state > .st')).map((one) => one.replace(/ for .*/, ''));
    assert.deepEqual(
      (await tab.texts('tbody th a')).map((name, i) => `${name} ${words[i]}`),
      wanted.map(({ name, word }) => `${name} ${word}`),
      tab.page.url(),
    );
    assert.deepEqual(
      await tab.texts('.paged > .more:has(button)'),
      all.length > most ? [`${most} of ${number(all.length)} shownShow more`] : [],
    );
  }

  async checkFilters(kind, waits, q, found) {
    const chips = waits.map((wait) => `${CHIPS[wait]} ${number(withWait(found, wait).length)}`);
    for (const wait of ['', ...waits]) {
      await this.go('resources', { kind, q, wait });
      await this.assertRows(withWait(found, wait));
      assert.deepEqual(await this.tab.texts('.chip'), chips);
    }
  }

  async checkPages(query, all) {
    await this.go('resources', query);
    for (let most = 50; most < Math.min(all.length, 150); most += 50) {
      await this.timed(`more than ${most} rows`, async () => {
        await this.tab.press('Show more');
        await this.tab.has(`tbody tr:nth-child(${most + 1})`);
      });
      await this.assertRows(all, most + 50);
    }
  }

  async checkCounts(all) {
    const { tab } = this;
    const countIn = (some, wait) => number(withWait(some, wait).length);
    await this.go('');
    await tab.sees(`In all, ${countIn(all, ':failed')} resources have failed.`);
    await tab.sees(new RegExp(`^${countIn(all)} resources`), '.figures li');
    const used = KINDS.filter(({ kind }) => ofKind(all, kind).length);
    for (const { kind } of used) {
      const cells = await tab.row(`${kind}s`).locator('td.num:not(.wide)').allTextContents();
      const wanted = ['', ':pending', ':failed'].map((wait) => countIn(ofKind(all, kind), wait));
      assert.deepEqual(cells, wanted);
    }
    await this.go('kinds');
    for (const { kind } of used) {
      await tab.sees(new RegExp(`^${countIn(ofKind(all, kind))}$`), `td a[href$="kind=${kind}"]`);
    }
    for (const { kind } of used) {
      await this.go('resources', { kind });
      await this.assertRows(ofKind(all, kind));
      await tab.sees(`${kind}s ${countIn(ofKind(all, kind))}`, '.tabs [aria-current]');
    }
  }

  async checkRemoved() {
    const params = { kind: 'Note', limit: 100 };
    const all = await readAll(this.tab.server, 'resources/removed', params, as(this.user));
    await this.go('resources', { kind: 'Note', removed: true });
    assert.deepEqual(
      await this.tab.texts('tbody th a'),
      all.slice(0, 50).map(({ resource }) => resource.name),
    );
  }

  async checkOne(zone, all) {
    const records = ofKind(all, 'Record').filter(({ tenancy }) => tenancy.team === 'pay');
    await this.go('resources', { kind: 'Zone', show: zone.id });
    await this.tab.sees('Failed in dns', '.preview');
    await this.go(`resources/${zone.id}`);
    await this.tab.sees(`10 of ${number(records.length)} shown`);
    await this.tab.page.fill('#search', zone.name);
    await this.tab.sees(zone.name, '#found li:only-child');
  }
}

export async function EveryListFilterAndCountAgreesWithTheApi() {
  const { server, standings, zones } = await estate(SIZE);
  const times = [];
  for (const user of ['admin', 'paula']) {
    const walk = new Walk(await visit(server, user, 'kiosk'), user, standings);
    await walk.tab.page.evaluate(timeLoads);
    const all = await walk.ask('');
    assert.equal(all.length, user === 'admin' ? standings.size : Math.ceil(standings.size / 2));
    await walk.checkCounts(all);
    for (const [q, search] of SEARCHES) {
      const found = q ? await walk.ask(search) : all;
      if (user === 'admin') await walk.checkFilters('*', STATES, q, found);
      else await walk.checkFilters('Zone', Object.keys(CHIPS), q, ofKind(found, 'Zone'));
    }
    const backwards = all.toReversed();
    await walk.checkPages({ kind: '*', sort: '-name' }, backwards);
    const failed = withWait(backwards, ':failed');
    await walk.checkPages({ kind: '*', wait: ':failed', sort: '-name' }, failed);
    await walk.go('resources', { kind: '*', wait: ':failed', tenant: 'team=pay', sort: '-name' });
    await walk.assertRows(failed.filter(({ tenancy }) => tenancy.team === 'pay'));
    await walk.checkRemoved();
    await walk.checkOne(zones.pay, all);
    times.push(...walk.times);
  }
  const lines = times.sort(([a], [b]) => a - b).map(([ms, name]) => `${ms} ms\t${name}`);
  console.log(`The pages with ${number(standings.size)} resources, the slowest last:`);
  console.log(lines.join('\n'));
}
