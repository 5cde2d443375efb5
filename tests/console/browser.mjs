// Drives Chromium as a user would. A test also fails if a page logs anything that the test does not
// expect, throws, or sends a request to another host.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';

import { TOKEN, lane, packages, session } from './server.mjs';

let browser;

/** The headless shell comes first, because it takes a third less processor time. */
export const executablePath =
  process.env.HALO_TEST_CHROMIUM ??
  ['chromium-headless-shell', 'chromium', 'google-chrome']
    .flatMap((name) => process.env.PATH.split(':').map((bin) => `${bin}/${name}`))
    .find(existsSync);

/** Chromium would start extra processes for each window, and background services. */
const UNUSED_FEATURES = [
  'WebUIOmniboxPopup',
  'WebUIOmniboxAimPopup',
  'InitialWebUI',
  'WebUIReloadButton',
  'PreloadTopChromeWebUI',
  'SpareRendererForSitePerProcess',
  'MediaRouter',
  'DialMediaRouteProvider',
  'Translate',
  'PaintHolding',
  'RenderDocument',
  'DestroyProfileOnBrowserClose',
];

/** Chromium says this if a test types into a field before the next frame has focused it. */
const EARLY_FOCUS = /^Autofocus processing was blocked/;

const launch = () =>
  packages('playwright-core').chromium.launch({
    executablePath,
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--no-proxy-server',
      `--disable-features=${UNUSED_FEATURES}`,
      '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
    ],
  });

class Tab {
  /** The browser's messages that match this are expected. */
  expected = /^$/;
  requests = [];

  constructor(server, page) {
    const { problems } = lane.getStore();
    Object.assign(this, { server, page, problems });
    page.on('console', (message) => {
      const line = `${message.text()} ${message.location().url}`;
      if (this.expected.test(line) || EARLY_FOCUS.test(line)) return;
      problems.push(`The browser logged: ${line}`);
    });
    page.on('pageerror', (error) => problems.push(error.stack));
    page.on('request', (request) => {
      const { origin, pathname } = new URL(request.url());
      this.requests.push(pathname);
      if (![server.url, server.issuer].includes(origin)) problems.push(`It called ${origin}.`);
    });
  }

  /** Opens an address, and waits until its page has loaded. */
  async go(address) {
    if (this.page.url() === 'about:blank') await this.page.goto(`${this.server.url}/#/${address}`);
    await this.page.evaluate(async (hash) => {
      if (location.hash !== hash) {
        location.hash = hash;
        await new Promise((done) => addEventListener('hashchange', done, { once: true }));
      }
    }, `#/${address}`);
    await this.has('main:not([aria-busy]) h1');
    return this;
  }

  another = async (address) =>
    new Tab(this.server, await this.page.context().newPage()).go(address);
  has = (selector) => this.page.locator(selector).first().waitFor();
  sees = (hasText, where = 'main') => this.page.locator(where, { hasText }).first().waitFor();
  loses = (hasText, where = 'main') =>
    this.page.locator(where, { hasText }).waitFor({ state: 'detached' });
  texts = (selector) => this.page.locator(selector).allTextContents();
  row = (hasText) => this.page.locator('main :is(tr, .rows > li)', { hasText });
  button = (name, where = this.page) => where.getByRole('button', { name, exact: true });
  /** A page holds back changes that would move the row under the pointer, so this leaves it. */
  moveAway = () => this.page.mouse.move(0, 0);
  press = (name, where) => this.button(name, where).click().then(this.moveAway);
  follow = (name) =>
    this.page.getByRole('link', { name, exact: true }).first().click().then(this.moveAway);
  fill = (label, value) => this.page.getByLabel(label).last().fill(value);

  /** Waits until the page is live and no load is under way. */
  async settle() {
    await this.sees('Live', '.live');
    await this.page.evaluate(async () => {
      const { shown } = await import('/console/frame/loader.js');
      const { isWaiting } = await import('/console/lib/steady.js');
      while (shown.isLoading || isWaiting()) await new Promise((done) => setTimeout(done, 10));
    });
  }

  async keys(...keys) {
    for (const key of keys) await this.page.keyboard.press(key);
  }

  /** Fills the open dialog, confirms it, and waits until it has closed. */
  async answer(fields, button) {
    for (const [label, value] of Object.entries(fields)) await this.fill(label, value);
    await this.press(button);
    await this.loses('', 'dialog');
  }

  /** Lets the server do the next write to this address, and drops its answer. */
  async loseNextAnswer(address) {
    let isLost = false;
    await this.page.route(address, async (route) => {
      if (isLost || route.request().method() === 'GET') return route.continue();
      isLost = true;
      await route.fetch();
      return route.abort();
    });
  }

  async logIn(token = TOKEN) {
    await this.fill('token', token);
    await this.press('Log in with the token');
  }

  async assertNoSidewaysScroll() {
    const extra = await this.page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
    assert.equal(extra, 0, `${this.page.url()} is ${extra} pixels too wide`);
  }

  /** Checks a state that no address leads to, in light, in dark and on a phone. */
  async assertLooksRight(name, checkPhone) {
    const { HALO_TEST_SCREENSHOTS: folder } = process.env;
    const shoot = (look) =>
      folder && this.page.screenshot({ path: `${folder}/${name}-${look}.png` });
    const size = this.page.viewportSize();
    await this.assertAccessible();
    await shoot('light');
    await this.page.emulateMedia({ colorScheme: 'dark' });
    await this.assertAccessible({ runOnly: ['color-contrast'] });
    await shoot('dark');
    await this.page.emulateMedia({ colorScheme: 'light' });
    await this.page.setViewportSize({ width: 390, height: 844 });
    await this.assertNoSidewaysScroll();
    await checkPhone?.();
    await shoot('phone');
    await this.page.setViewportSize(size);
  }

  async assertAccessible(options = {}) {
    if (await this.page.evaluate(() => !window.axe))
      await this.page.evaluate(packages('axe-core').source);
    const found = await this.page.evaluate(async (given) => {
      const { violations } = await window.axe.run({
        resultTypes: ['violations'],
        preload: false,
        ...given,
      });
      return violations.map(({ id, nodes }) => `${location.hash} ${id}: ${nodes[0].html}`);
    }, options);
    this.problems.push(...found);
  }
}

/** Opens a browser profile of its own, as `user` or, without one, logged out. */
export async function newTab(server, user, options) {
  browser ??= launch();
  const context = await (
    await browser
  ).newContext({ viewport: { width: 1440, height: 900 }, reducedMotion: 'reduce', ...options });
  lane.getStore().contexts.push(context);
  context.setDefaultTimeout(60_000);
  if (user)
    await context.addCookies([{ name: 'halo_session', value: session(user), url: server.url }]);
  return new Tab(server, await context.newPage());
}

/** Without a user, it logs in with the operator's token. */
export async function open(server, user, address, options) {
  const tab = await newTab(await server, user, options);
  // The login form would load the console twice.
  if (!user) {
    const login = { data: { token: TOKEN }, failOnStatusCode: true };
    await tab.page.request.post(`${tab.server.url}/auth/token`, login);
  }
  await tab.go(address);
  await tab.settle();
  return tab;
}

/** Returns what went wrong in the tabs. */
export async function closeTabs() {
  const { problems, contexts } = lane.getStore();
  const found = [...problems];
  await Promise.all(contexts.map((context) => context.close()));
  return found;
}

export const closeBrowser = async () => (await browser)?.close();
