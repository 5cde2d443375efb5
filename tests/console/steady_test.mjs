// No list moves under a mouse or a finger, and a click reaches only the row that the user saw.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { company } from './company.mjs';
import { Server } from './server.mjs';

const CHANGED = 'This page has changed. Show it';
const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

/** Opens a list of three requests. Those that `work` leaves pending are denied afterwards. */
async function withRequests(name, options, work) {
  const server = await company();
  for (const letter of 'abc') await server.request(`${name}-${letter}`, 'model', 'large');
  const pending = () => server.call(`requests?status=pending&q=${name}-`);
  const requests = await pending();
  const tab = await open(server, 'admin', `approvals?q=${name}-`, options);
  try {
    await work({
      tab,
      requests,
      approve: (i) => tab.button('Approve', tab.row(requests[i].user).first()),
      pending: async () => (await pending()).map(({ id }) => id),
    });
  } finally {
    for (const { id } of await pending()) await server.call(`requests/${id}/deny`, {});
  }
}

async function centreOf(locator) {
  const { x, y, width, height } = await locator.boundingBox();
  return [x + width / 2, y + height / 2];
}

const approvals = (tab) => tab.requests.filter((path) => path.endsWith('/approve'));
const hasTakenItIn = (tab) => tab.has(`.outdated button, .part:has-text("Decided")`);

export const ADoubleClickApprovesOneRequest = () =>
  withRequests('twice', {}, async ({ tab, requests, approve, pending }) => {
    const { mouse } = tab.page;
    const [first, second] = [await centreOf(approve(0)), await centreOf(approve(1))];
    await mouse.click(...first);
    await hasTakenItIn(tab);
    await mouse.down({ clickCount: 2 });
    await mouse.up({ clickCount: 2 });
    // A slow second click counts as a click of its own.
    await mouse.click(...first);
    assert.deepEqual(await centreOf(approve(1)), second);
    await tab.assertAccessible();
    await tab.moveAway();
    await tab.loses(requests[0].user, '.rows > li');
    await tab.loses(CHANGED, 'button');
    assert.equal(approvals(tab).length, 1);
    assert.deepEqual(await pending(), [requests[1].id, requests[2].id]);
  });

export const ARowStaysUnderThePointerWhenOthersComeAndGo = () =>
  withRequests('live', {}, async ({ tab, requests, approve, pending }) => {
    const { server, page } = tab;
    const place = await centreOf(approve(1));
    await page.mouse.move(...place);
    await server.call(`requests/${requests[2].id}/deny`, {});
    await tab.loses(requests[2].user, '.rows > li');

    await server.call(`requests/${requests[0].id}/deny`, {});
    await tab.sees(CHANGED, 'button');
    assert.deepEqual(await centreOf(approve(1)), place);
    const late = await server.request('live-d', 'model', 'large');
    await page.mouse.down();
    await server.call(`requests/${requests[1].id}/deny`, {});
    await tab.has(`[aria-description*="${requests[1].user}"][inert]`);
    await page.mouse.up();
    await tab.button(CHANGED).press('Enter');
    await tab.sees('live-d', '.rows > li:only-child');
    assert.deepEqual(approvals(tab), []);
    assert.deepEqual(await pending(), [late.id]);
  });

export const AListOnATouchScreenWaitsForATap = () =>
  withRequests('touch', PHONE, async ({ tab, requests, approve, pending }) => {
    const place = await centreOf(approve(1));
    await tab.server.call(`requests/${requests[0].id}/deny`, {});
    await tab.sees(CHANGED, 'button');
    assert.deepEqual(await centreOf(approve(1)), place);
    await tab.assertLooksRight('steady');
    await tab.page.touchscreen.tap(...place);
    await tab.has(`[aria-description*="${requests[1].user}"][inert]`);
    await tab.page.touchscreen.tap(...place);
    await tab.button(CHANGED).tap();
    await tab.sees(requests[2].user, '.rows > li:only-child');
    assert.deepEqual(await pending(), [requests[2].id]);
  });

export const AHeldEnterKeyApprovesOneRequest = () =>
  withRequests('keys', {}, async ({ tab, requests, approve, pending }) => {
    const { keyboard } = tab.page;
    await approve(0).focus();
    await keyboard.down('Enter');
    await tab.loses(requests[0].user, '.rows > li');
    await tab.has('h1:focus');
    await approve(1).focus();
    await keyboard.down('Enter');
    await keyboard.up('Enter');
    await tab.go('kiosk');
    assert.equal(approvals(tab).length, 1);
    assert.deepEqual(await pending(), [requests[1].id, requests[2].id]);
  });

export async function ToastsLeaveAndDoNotPileUp() {
  const server = await new Server('--memory').start();
  const tab = await open(server, null, 'kills');
  tab.expected = /logout/;
  await tab.page.route('**/auth/logout', (route) => route.abort());
  await tab.page.clock.install();
  await tab.page.clock.pauseAt(Date.now() + 3_600_000);
  const fail = async () => {
    await tab.page.evaluate(() => document.querySelector('.toast')?.classList.add('old'));
    await tab.page.getByText('Log out everywhere').dispatchEvent('click');
    await tab.has('.toast:not(.old)');
  };
  for (let i = 0; i < 4; i++) await fail();
  assert.equal((await tab.texts('.toast')).length, 3);
  await tab.page.mouse.move(...(await centreOf(tab.page.locator('.toast').last())));
  await tab.has('#toasts:hover');
  await tab.page.clock.fastForward(21_000);
  assert.equal((await tab.texts('.toast')).length, 3);
  await tab.moveAway();
  await tab.has('body:not(:has(#toasts:hover))');
  await tab.page.clock.fastForward(3000);
  assert.deepEqual(await tab.texts('.toast'), []);
  await fail();
  await tab.go('kiosk');
  assert.deepEqual(await tab.texts('.toast'), []);
}
