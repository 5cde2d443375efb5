// Accessibility, widths, hostile text, charts and the size of the first page.
// With HALO_TEST_SCREENSHOTS=FOLDER, the first three tests leave a picture of each page there.

import assert from 'node:assert/strict';

import { newTab, open } from './browser.mjs';
import { ARABIC, MARKUP, company, pagesOf } from './company.mjs';

async function eachPage(look, options, check) {
  const tab = await open(company(), 'admin', '', options);
  for (const [address] of pagesOf(tab.server)) {
    await tab.go(address);
    if (process.env.HALO_TEST_SCREENSHOTS) {
      const name = address.replace(/\?.*/, '').replace(/s\/.*/, '').replace('/', '-') || 'overview';
      await tab.page.screenshot({
        path: `${process.env.HALO_TEST_SCREENSHOTS}/${name}-${look}.png`,
        fullPage: true,
      });
    }
    await check(tab);
  }
  return tab;
}

export const EachPageIsAccessible = () => eachPage('light', {}, (tab) => tab.assertAccessible());

export async function EachPageIsReadableInTheDark() {
  const tab = await eachPage('dark', { colorScheme: 'dark' }, (each) =>
    each.assertAccessible({
      runOnly: ['cat.color'],
      rules: { 'color-contrast-enhanced': { enabled: false } },
    }),
  );
  const ground = () => tab.page.evaluate(() => getComputedStyle(document.body).backgroundColor);
  assert.equal(await ground(), 'rgb(19, 24, 27)');
  await tab.press('admin');
  await tab.page.getByLabel('Light').check();
  await tab.page.reload();
  assert.equal(await ground(), 'rgb(255, 255, 255)');
}

export async function NoPageScrollsSideways() {
  const tab = await eachPage('phone', { viewport: { width: 390, height: 844 } }, async (each) => {
    for (const width of [360, 641, 390]) {
      await each.page.setViewportSize({ width, height: 844 });
      await each.assertNoSidewaysScroll();
    }
  });
  await tab.press('Menu');
  await tab.follow('Toggles');
  await tab.follow('web-search');
  await tab.sees('Who gets it?');
}

/** Changes the server's real answer into one that this server cannot be made to give. */
const alter = (tab, path, change) =>
  tab.page.route(`**/api/v1/${path}*`, async (route) => {
    const json = await tab.server.call(route.request().url());
    change(json);
    await route.fulfill({ json });
  });

export async function TextFromUsersStaysText() {
  const tab = await open(company(), 'admin', 'fleet');
  await tab.follow(MARKUP);
  await tab.sees(`Devices / ${MARKUP}`, 'h1');
  await tab.follow(`${MARKUP}/?#%@example.com`);
  await tab.sees(`Users / ${MARKUP}/?#%@example.com`, 'h1');
  await tab.sees(`Undo the change to ${MARKUP}`);
  await alter(tab, 'requests', (all) => all.forEach((one) => (one.prURL = 'javascript:alert(1)')));
  await tab.go('approvals');
  await tab.sees(ARABIC, 'q:dir(rtl)');
  await tab.sees('javascript:alert(1)');
  assert.deepEqual(await tab.texts('img, a[href^=javascript]'), []);
  tab.expected = /404/;
  await tab.go(`devices/${encodeURIComponent(MARKUP)}`);
  await tab.sees(`${MARKUP} was not found.`);
}

export async function ABrokenChainAndAMissingVerdictAreShown() {
  const tab = await open(company(), 'admin', 'experiments/smart-next');
  await tab.sees('Not evaluated.', '.say');
  assert.deepEqual(await tab.texts('.iv'), []);
  await alter(tab, 'audit', (page) =>
    Object.assign(page, { verified: false, verifyError: 'seq 2: wrong hash' }),
  );
  await (await tab.go('audit')).has('.unproven + .broken:nth-last-child(2)');
}

export async function TheFirstPageIsUnder175Kilobytes() {
  const tab = await (await newTab(await company(), 'admin')).go('');
  await tab.sees('Needs attention');
  const [bytes, ms] = await tab.page.evaluate(() => [
    performance.getEntries().reduce((sum, entry) => sum + (entry.decodedBodySize ?? 0), 0),
    performance.now(),
  ]);
  console.log(`The first page has ${bytes} bytes, and was usable after ${Math.round(ms)} ms.`);
  assert.ok(bytes > 50_000 && bytes < 175_000);
}
