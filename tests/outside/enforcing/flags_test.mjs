// OpenFeature's SDKs and OFREP providers run the examples of docs/control-plane/kills.md.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { promisify } from 'node:util';

import { newTab } from '../../console/browser.mjs';
import { listen, makeFolder } from '../../console/server.mjs';
import { GATEWAY_TOKEN, block, eventually, fill, newSite } from './site.mjs';

const MODULES = `${process.env.PACKAGES}/node_modules/@openfeature`;
const IMPORTS = {
  '@openfeature/core': '/core/dist/esm/index.js',
  '@openfeature/web-sdk': '/web-sdk/dist/esm/index.js',
  '@openfeature/ofrep-web-provider': '/ofrep-web-provider/index.esm.js',
  '@openfeature/ofrep-core':
    '/ofrep-web-provider/node_modules/@openfeature/ofrep-core/index.esm.js',
};

/** Returns the words that a command prints. */
async function run(command, cwd, site, token) {
  const env = { PATH: process.env.PATH, HALO_SERVER: site.url, FLAGS_TOKEN: token };
  const { stdout } = await promisify(execFile)(command[0], command.slice(1), { cwd, env });
  return stdout.trim().split(/\s+/).join(' ');
}

const WITH_REASONS = `
for (const details of [
  await flags.getBooleanDetails('docs-search', true, user),
  await flags.getStringDetails('opus-canary', 'default', { targetingKey: 'bob@example.com' }),
  await flags.getBooleanDetails('missing', false, user),
  await flags.getBooleanDetails('docs-search', false, {}),
]) console.log(details.value + '/' + (details.errorCode ?? details.reason));`;

export async function aServiceObeysKillsAndKnowsAnOutage() {
  const site = await newSite();
  const create = (name) => site.call('service-tokens', { name, role: 'flags' });
  const [{ token }, revoked] = [await create('shop'), await create('old')];
  await site.call(`service-tokens/${revoked.serviceToken.id}/revoke`, { reason: 'It leaked.' });
  const code = block('control-plane/kills.md', "@openfeature/server-sdk';") + WITH_REASONS;
  const ask = (as) => run(['node', '--input-type=module', '-e', code], MODULES, site, as);
  const errors = 'false/FLAG_NOT_FOUND false/TARGETING_KEY_MISSING';
  const noAnswer = 'false control true/GENERAL default/GENERAL false/GENERAL false/GENERAL';

  assert.equal(await ask(token), `true opus true/TARGETING_MATCH control/STATIC ${errors}`);
  const folder = makeFolder({ 'gateway-token': GATEWAY_TOKEN });
  const shell = (text) =>
    run(['sh', '-ec', block('control-plane/kills.md', text)], folder, site, token);
  assert.equal(JSON.parse(await shell('/ofrep/v1/')).value, true);
  const printed = block('control-plane/kills.md', '200 OK').trim().replaceAll('\n', ' ');
  assert.equal(await shell('X-Halo-Gateway-Token'), printed);

  await site.killBoth();
  const killed = `false control false/STATIC control/STATIC ${errors}`;
  assert.equal(await ask(GATEWAY_TOKEN), killed);
  assert.equal(await ask(revoked.token), noAnswer);
  await site.store.stop();
  assert.match(await ask(token), /^false control true\/GENERAL default\/GENERAL false\/GENERAL /);
}
aServiceObeysKillsAndKnowsAnOutage.needsNoBrowser = true;

/** Serves a page with the example, and passes /ofrep on to Halo as a proxy of that origin would. */
async function servePage(site) {
  const example = fill(block('control-plane/kills.md', '@openfeature/web-sdk'), {
    '10_000': '100',
  });
  const files = {
    '/': `<link rel="icon" href="data:,">
      <script type="importmap">${JSON.stringify({ imports: IMPORTS })}</script>`,
    '/example.js': example,
    '/caching.js': fill(example, { ", cacheMode: 'disabled'": '' }),
  };
  for (const path of Object.values(IMPORTS)) files[path] = readFileSync(MODULES + path);
  const serve = (incoming, response) => {
    const { url, method, headers } = incoming;
    if (url in files) {
      response.setHeader('Content-Type', url === '/' ? 'text/html' : 'text/javascript');
      return response.end(files[url]);
    }
    const passed = request(site.url + url, { method, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode, answer.headers)),
    );
    incoming.pipe(passed.on('error', () => response.destroy()));
  };
  return (await listen(createServer(serve))).url;
}

class Page {
  statuses = [];

  static async open(site, url, user) {
    // A tab may call its server and that server's issuer.
    const tab = await newTab({ url, issuer: site.url }, user);
    tab.expected = /status of (401|503)/;
    const opened = Object.assign(new Page(), { url, page: tab.page });
    tab.page.on('response', (response) => opened.statuses.push(response.status()));
    return opened;
  }

  /** Loads the page anew. Returns the name of the error if `connect` fails. */
  async connect(baseUrl, token, module = '/example.js') {
    await this.page.goto(this.url);
    return this.page.evaluate(
      async ([path, ...given]) => {
        const { OpenFeature } = await import('@openfeature/web-sdk');
        window.flags = OpenFeature.getClient();
        window.flags.addHandler('PROVIDER_STALE', ({ message }) => (window.stale = message));
        const { connect } = await import(path);
        return connect(...given).then(
          () => 'connected',
          (error) => error.name,
        );
      },
      [module, baseUrl, token],
    );
  }

  flags = () =>
    this.page.evaluate(() =>
      [
        window.flags.getBooleanDetails('docs-search', false),
        window.flags.getStringDetails('opus-canary', 'default'),
      ]
        .map(({ value, reason }) => `${value}/${reason}`)
        .join(' '),
    );

  shows = (wanted) => eventually(async () => assert.equal(await this.flags(), wanted));
  gets = (status) => eventually(() => assert.equal(this.statuses.at(-1), status));
  isStale = (cause) =>
    eventually(async () => assert.match(await this.page.evaluate(() => window.stale), cause));
}

export async function pagesOfBothOriginsObeyKillsAndKnowAnOutage() {
  const site = await newSite();
  const url = await servePage(site);
  const dana = await site.enroll('dana', ['ai-platform']);
  const [own, other] = [await Page.open(site, url, 'carol'), await Page.open(site, url)];
  assert.equal(await own.connect(url), 'connected');
  assert.equal(await own.flags(), 'true/TARGETING_MATCH control/SPLIT');
  assert.equal(await other.connect(site.url), 'ProviderFatalError');
  assert.equal(await other.connect(site.url, dana.token, '/caching.js'), 'connected');
  assert.equal(await other.connect(site.url, dana.token), 'connected');
  assert.equal(await other.flags(), 'true/TARGETING_MATCH opus/SPLIT');
  for (const page of [own, other]) await page.gets(304);

  const killed = 'false/STATIC control/STATIC';
  await site.killBoth();
  for (const page of [own, other]) await page.shows(killed);

  await site.store.stop();
  for (const page of [own, other]) {
    await page.isStale(/UnexpectedResponse/);
    assert.equal(await page.flags(), killed);
  }
  assert.equal(await other.connect(site.url, dana.token), 'OFREPApiUnexpectedResponseError');
  assert.equal(await other.flags(), 'false/ERROR default/ERROR');
  // This is why the example turns the provider's cache off.
  assert.equal(await other.connect(site.url, dana.token, '/caching.js'), 'connected');
  assert.equal(await other.flags(), 'true/CACHED opus/CACHED');

  await site.store.start();
  await own.gets(304);
  await other.shows(killed);
  await site.call(`devices/${dana.id}/revoke`, {});
  await other.isStale(/Unauthorized/);
  assert.equal(await other.flags(), killed);
}
