// A count leads to the list that it counts, a list says where it ends, and an address keeps a list.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { company } from './company.mjs';
import { API, estate, readAll, report, serveKinds } from './estate.mjs';
import { TOKEN, as, bearer } from './server.mjs';
import { picture, visit } from './teams.mjs';

const firstNumber = (text) => Number(/\d[\d,]*/.exec(text)[0].replaceAll(',', ''));
const addressOf = (link) => link.evaluate((one) => one.hash.slice(2));

/** Returns how many rows the list has, including those that are not shown yet. */
async function lengthOf(tab, rows = 'tbody tr') {
  const [more] = await tab.texts('.paged > .more:has(button)');
  return more ? firstNumber(more.split(' of ')[1]) : tab.page.locator(rows).count();
}

async function pressChip(tab, chip) {
  await chip.click();
  await chip.and(tab.page.locator('main:not([aria-busy]) [aria-pressed=true]')).waitFor();
}

/** Changes the server's answers at `path`. */
const alter = (tab, path, change) =>
  tab.page.route(`**/api/v1/${path}`, async (route) =>
    route.fulfill({ json: change(await tab.server.call(path)) }),
  );

export async function AStateFiltersAllResultsOfASearch() {
  const { server } = await estate();
  const tab = await visit(server, 'admin', 'resources?kind=Zone');
  await tab.fill('Search resources', "labels.tier = 'test' and name > 'web-000300'");
  await tab.keys('Enter');
  await tab.sees('web-000309', 'tbody tr:first-child');
  await pressChip(tab, tab.page.locator('.chip', { hasText: 'Failed' }));
  assert.deepEqual(await tab.texts('tbody th a'), ['web-000357', 'web-000363']);
  await tab.sees('Failed 2', '.chip');
  await tab.assertLooksRight('searched-failed');
  await pressChip(tab, tab.page.locator('.chip', { hasText: 'Waiting for dns' }));
  await tab.sees('web-000333', 'tbody');
  tab.expected = /400.*search=/;
  await tab.fill('Search resources', 'name = ');
  await tab.keys('Enter');
  await tab.has('[role=alert]');
}

export async function AFilteredListIsSortedByEachColumn() {
  const server = await serveKinds();
  const create = (name) =>
    server.call(`${API}/zones`, { kind: 'Zone', name, spec: {}, tenancy: { team: 'pay' } });
  const change = ({ href }, size) => server.call(href, { spec: { size } }, bearer(TOKEN), 'PATCH');
  const [first, second] = [await create('aaa'), await create('bbb')];
  await change(first, 1);
  await change(first, 2);
  await create('ccc');
  await change(second, 1);
  const tab = await visit(server, 'paula', 'resources');
  for (const [sort, names] of Object.entries({
    generation: ['ccc', 'bbb', 'aaa'],
    '-updated_time': ['bbb', 'ccc', 'aaa'],
  })) {
    await tab.go(`resources?kind=Zone&wait=dns&sort=${sort}`);
    assert.deepEqual(await tab.texts('tbody th a'), names);
  }
}

export async function EachCountOfTheOverviewOpensWhatItCounted() {
  const { server } = await estate();
  for (const user of ['admin', 'paula']) {
    const tab = await visit(server, user);
    const counted = [];
    const all = tab.row('Show them');
    const failed = firstNumber(await all.textContent());
    counted.push([await addressOf(all.getByRole('link')), failed]);
    for (const link of await tab.page.locator(':is(.figures, td.num) a[href*=resources]').all()) {
      counted.push([await addressOf(link), firstNumber(await link.textContent())]);
    }
    assert.equal(counted.length, user === 'admin' ? 6 : 9);
    await picture(tab, `overview-${user}`);
    for (const [address, total] of counted) {
      assert.equal(await lengthOf(await tab.go(address)), total, address);
    }
    await (await tab.go('')).follow('Show them');
    await tab.sees(`50 of ${failed} shown`);
    if (user === 'paula') await tab.assertLooksRight('all-kinds');
  }
}

export async function AMemberHasAnOverviewOfOnlyHerResources() {
  const { server, zones } = await estate();
  const paula = await visit(server, 'paula');
  await paula.sees('Overview', '#nav [aria-current]');
  assert.deepEqual(await paula.texts('.figures .big'), ['200', '72', '73', '55']);
  assert.doesNotMatch(await paula.page.textContent('main'), /web/);
  await paula.assertLooksRight('overview-member');
  await paula.follow('Open resource');
  await paula.sees(zones.pay.name, 'h1');

  const kim = await visit(server, 'kim');
  assert.deepEqual(await kim.texts('tbody th'), ['Records']);
  assert.doesNotMatch(await kim.page.textContent('main'), new RegExp(`pay|${zones.web.name}`));
  const nina = await visit(server, 'nina');
  await nina.sees('Nothing needs attention.');
  assert.deepEqual(await nina.texts('.figures .big'), ['0', '0', '0', '0']);
  await picture(nina, 'overview-empty');

  // A search cannot widen what a member sees.
  const search = new URLSearchParams({ search: `name like 'web-%' or id = '${zones.web.id}'` });
  for (const [user, seesThem] of Object.entries({ paula: false, admin: true })) {
    const ask = (path) => server.call(`${path}?${search}`, undefined, as(user));
    assert.equal((await ask('pending-resources')).matched > 0, seesThem);
    assert.equal(
      (await ask('kinds')).kinds.some(({ total }) => total),
      seesThem,
    );
  }
}

export async function TheRemovedResourcesHavePagesAndNameTheirOwners() {
  const { server } = await estate();
  const tab = await visit(server, 'paula', 'resources?kind=Note&removed=true');
  await tab.sees('50 shown');
  await picture(tab, 'removed');
  await tab.press('Show older');
  await tab.sees('100 shown');
  await tab.press('Show older');
  await tab.has('tbody tr:nth-child(117):last-child');
  await tab.loses('Show older');
  const names = await tab.texts('tbody th a');
  assert.equal(new Set(names).size, 117);
  const owners = names.map((name) => name.replace('note', 'folder'));
  assert.deepEqual(await tab.texts('tbody td:first-of-type'), owners);
  assert.equal((await readAll(server, 'resources/removed', { limit: 100 })).length, 260);
  await assert.rejects(server.call(`${API}/resources/removed?cursor=x`), /cursor must be/);
}

export async function AFailureAfterAWaitIsDatedFromTheFailure() {
  const server = await serveKinds();
  const body = { kind: 'Zone', name: 'shop', spec: {}, tenancy: { team: 'pay' } };
  const zone = await server.call(`${API}/zones`, body);
  const after = (seconds) => new Date(Date.parse(zone.created_time) + seconds * 1000).toISOString();
  for (const [i, reason] of ['NotYet', 'Failed', 'TimedOut'].entries()) {
    await report(server, zone, 'dns', reason, { observed_time: after(i + 1) });
  }
  const tab = await visit(server, 'admin');
  assert.equal(await tab.row('failed in dns').locator('time').getAttribute('datetime'), after(2));
}

export async function TheAddressOfASearchOpensTheSameListForOthers() {
  const { server } = await estate();
  const paula = await visit(server, 'paula');
  await paula.follow('Resources');
  await paula.fill('Search resources', 'pay-00001');
  await paula.sees('pay-000010', 'tbody tr:only-child');
  const address = new URL(paula.page.url()).hash.slice(2);
  assert.equal(address, 'resources?kind=Folder&q=pay-00001');
  await (await visit(server, 'admin', address)).sees('pay-000010', 'tbody tr:only-child');
  // Another list in its place would look like the one that was shared.
  await (await visit(server, 'kim', address)).sees('You may read no kind with the name Folder.');
}

export async function AnUnknownIdInThePreviewLeavesTheList() {
  const { server, zones } = await estate();
  const tab = await visit(server, 'paula', 'resources');
  tab.expected = /404/;
  for (const id of ['nothing', '../?#', zones.web.id]) {
    await tab.go(`resources?kind=Zone&show=${encodeURIComponent(id)}`);
    await tab.sees(`No resource that you may read has the id ${id}.`, '.preview');
    await tab.sees(zones.pay.name, 'tbody');
  }
  await tab.assertLooksRight('preview-missing');
  await tab.follow('Close');
  await tab.loses('', '.preview');
}

export async function AResourceDoesNotShowTheStateOfOneThatIsNamedAfterIt() {
  const server = await serveKinds();
  const create = (kind, path, name) =>
    server.call(`${API}/${path}`, { kind, name, spec: {}, tenancy: { team: 'pay' } });
  const { id } = await create('Folder', 'folders', 'plans');
  await report(server, await create('Zone', 'zones', `of-${id}`), 'dns', 'Failed');
  await (await visit(server, 'paula', `resources/${id}`)).sees('Active', '.head');
}

export async function TheSearchBoxSaysThatMoreNamesMatch() {
  const tab = await visit((await estate()).server, 'paula');
  await tab.page.fill('#search', 'pay-0000');
  await tab.sees('More names match.', '.found');
  await picture(tab, 'search-more');
  await tab.page.fill('#search', 'pay-00001');
  await tab.sees('pay-000010', '#found li:first-child');
  await tab.loses('More names match.', '.found');
}

export async function EachChipCountsWhatItListsDuringASearch() {
  const tab = await open(company(), 'admin', '');
  for (const [address, rows] of [
    ['fleet?q=lt-4471'],
    ['toggles?q=plan-first'],
    ['tokens?q=dashboard'],
    ['kills?q=plan-first'],
    ['experiments?q=smart-next'],
    ['budgets/daily?q=bob', '.rows > li'],
  ]) {
    const labels = await (await tab.go(address)).texts('.chip');
    assert.ok(labels.length > 1);
    for (const [i, label] of labels.entries()) {
      await pressChip(await tab.go(address), tab.page.locator('.chip').nth(i));
      assert.equal(await lengthOf(tab, rows), firstNumber(label), `${address}: ${label}`);
    }
  }
}

export async function AShortenedListSaysWhatItLeavesOut() {
  const tab = await open(company(), 'viewer', 'kinds');
  const copies = (length, make) => Array.from({ length }, (_, i) => make(`copy-${i}`));
  await alter(tab, 'experiments', (all) =>
    copies(12, (name) => ({ ...all[0], name, status: 'running' })),
  );
  await alter(tab, 'rollouts', ([one]) =>
    copies(6, (name) => ({
      ...one,
      rollout: { ...one.rollout, name },
      timeline: { ...one.timeline, status: 'active' },
      stateError: 'It is damaged.',
    })),
  );
  await (await tab.go('')).sees('10 of 12 experiments shown');
  await tab.sees('5 of 6 active rollouts shown');
  await tab.sees('The rollout copy-5 has stopped.');

  await alter(tab, 'releases', (answer) => {
    answer.rings[0].convergence.digests = { a: 9, b: 8, c: 7, d: 2, e: 1 };
    return answer;
  });
  await (await tab.go('releases')).sees('3 on other releases');

  const effect = (target) => (id) => ({
    id: `${target} ${id}`,
    kind: 'experiment.pause',
    target,
    state: 'done',
    attempts: 1,
  });
  const effects = [...copies(11, effect('smart-next')), ...copies(2, effect('smart-next-2'))];
  await alter(tab, 'effects', () => ({ effects }));
  await tab.page.unroute('**/api/v1/rollouts');
  await (await tab.go('experiments/smart-next')).follow('all 11');
  await tab.sees('Done 11', '.chip');
  assert.equal(await lengthOf(tab), 11);
}
