// Every recipe in deploy/examples/proxies must pass these checks.

import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { text } from 'node:stream/consumers';

import { bearer, listen, reserveUrl } from '../../console/server.mjs';
import { GATEWAY_TOKEN, eventually, fill, newSite, read } from './site.mjs';

const PASSWORD = randomUUID();
const HASH = createHash('sha1').update(PASSWORD).digest('base64');
const USERS = `bob@example.com:{SHA}${HASH}\nsam@example.com:{SHA}${HASH}\n`;
const basic = (name, password = PASSWORD) => ({
  Authorization: `Basic ${btoa(`${name}@example.com:${password}`)}`,
});

/** A client has no say in any of these headers. */
const CLAIMS = {
  'X-Halo-Subject': 'boss@example.com',
  'x-halo-groups': 'ai-platform',
  'X-HALO-RING': ['boss', 'boss'],
  'X-Halo-Variants': 'boss=boss',
  'X-Halo-Denied': 'boss',
  'X-Halo-Gateway-Token': 'boss',
  X_Halo_Subject: 'boss@example.com',
  'X-Halo_Ring': 'boss',
  'X.Halo.Variants': 'boss=boss',
};

/** These are all that the application may see of Halo's headers and of credentials. */
const identity = (name, ring, variants) => ({
  'x-halo-subject': `${name}@example.com`,
  'x-halo-ring': ring,
  ...(variants && { 'x-halo-variants': variants }),
});

class Proxy {
  /** The application's requests. */
  seen = [];

  async start(site, run, hasLogin) {
    const application = await listen(
      createServer({ maxHeaderSize: 65536 }, async (incoming, response) => {
        const { method, url, headers } = incoming;
        this.seen.push({ method, url, headers, body: await text(incoming) });
        response.writeHead(url === '/broken' ? 500 : 200).end();
      }),
    );
    this.url = await reserveUrl();
    const hosts = {
      '127.0.0.1:8000': new URL(this.url).host,
      '127.0.0.1:8001': new URL(await reserveUrl()).host,
      '127.0.0.1:8080': new URL(site.url).host,
      '127.0.0.1:3000': new URL(application.url).host,
    };
    const recipe = (name) => {
      const file = read(`deploy/examples/proxies/${name}`);
      const used = Object.entries(hosts).filter(([address]) => file.includes(address));
      const filled = fill(file, Object.fromEntries(used));
      return hasLogin ? filled.replace(/^( *)#login /gm, '$1') : filled;
    };
    await run(recipe, { 'users.htpasswd': USERS });
    await eventually(async () => assert.equal(await this.refuses({}), '401'));
    return this;
  }

  async send(headers, { method = 'GET', path = '/', body } = {}) {
    this.seen = [];
    const sent = request(this.url, { method, path, headers, agent: false });
    const [response] = await once(sent.end(body), 'response');
    assert.ok(!`${await text(response)}${response.rawHeaders}`.includes(GATEWAY_TOKEN));
    return response;
  }

  /** Returns the status and the cause, and demands that the application saw nothing. */
  async refuses(headers, options) {
    const response = await this.send(headers, options);
    assert.deepEqual(this.seen, []);
    return `${response.statusCode} ${response.headers['x-halo-denied'] ?? ''}`.trim();
  }

  /** Returns what the application learned about the user. */
  async admits(headers, options) {
    assert.equal((await this.send(headers, options)).statusCode, 200);
    const told = Object.entries(this.seen[0].headers);
    return Object.fromEntries(
      told.filter(([name, value]) => value && /^x.halo.|^authorization$/.test(name)),
    );
  }
}

async function checkRequests(proxy, site, token) {
  const carol = identity('carol', 'canary', 'opus-canary=control');
  assert.deepEqual(await proxy.admits({ ...bearer(token), ...CLAIMS }), carol);
  const hopByHop = { Connection: 'close, X-Halo-Subject, X-Halo-Ring, X-Halo-Gateway-Token' };
  assert.deepEqual(await proxy.admits({ ...bearer(token), ...hopByHop }), carol);
  for (const method of ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS', 'PROPFIND']) {
    const body = method.startsWith('P') ? 'x'.repeat(method === 'POST' ? 2 << 20 : 9) : '';
    const headers = { ...bearer(token), Origin: 'https://app.example.com' };
    if (method === 'PUT') headers['Transfer-Encoding'] = 'chunked';
    const path = '/a%20b/c?d=e&freshness=cached';
    assert.deepEqual(await proxy.admits(headers, { method, path, body }), carol);
    const [got] = proxy.seen;
    assert.deepEqual([got.method, got.url, got.body.length], [method, path, body.length]);
    assert.equal(await proxy.refuses({}, { method }), '401');
  }
  assert.equal((await proxy.send(bearer(token), { path: '/broken' })).statusCode, 500);

  const groups = Array.from({ length: 200 }, () => randomUUID());
  const large = await site.delegate('carol', groups);
  assert.ok(large.length > 8192);
  assert.deepEqual(await proxy.admits(bearer(large)), carol);
  assert.equal(await proxy.refuses(CLAIMS), '401');
  assert.match((await proxy.send({})).headers['www-authenticate'], /^Bearer/);
  // All clients have the proxy's address, so their wrong tokens must not block it.
  for (let i = 0; i < 12; i++) {
    assert.equal(await proxy.refuses({ ...CLAIMS, ...bearer(`${token}0`) }), '401');
  }
  assert.deepEqual(await proxy.admits(bearer(token)), carol);
}

async function checkLogin(proxy) {
  // The group that he claims would put him into the ring `canary`.
  assert.deepEqual(await proxy.admits({ ...basic('bob'), ...CLAIMS }), identity('bob', 'everyone'));
  assert.equal(await proxy.refuses({ ...basic('bob', 'wrong'), ...CLAIMS }), '401');
  assert.equal(await proxy.refuses({ ...basic('sam'), ...CLAIMS }), '403 posture');
}

async function checkKillAndRevocation(proxy, site) {
  const bob = await site.enroll('bob');
  const claimed = { ...bearer(bob.token), ...CLAIMS };
  assert.deepEqual(await proxy.admits(claimed), identity('bob', 'everyone'));
  await site.call(`devices/${bob.id}/revoke`, {});
  assert.equal(await proxy.refuses(claimed, { method: 'POST', body: 'x' }), '403 revoked');

  const agent = bearer(await site.delegate('dana', ['ai-platform']));
  assert.equal((await proxy.admits(agent))['x-halo-variants'], 'opus-canary=opus');
  await site.killBoth();
  assert.equal((await proxy.admits(agent))['x-halo-variants'], 'opus-canary=control');
  await site.call('revocations', { subject: 'agent:planner', reason: 'It leaked.' });
  assert.equal(await proxy.refuses(agent), '403 revoked');
}

async function checkOutages(proxy, site, token) {
  for (const part of [site.store, { stop: site.kill, start: () => site.start() }]) {
    await part.stop();
    assert.equal(await proxy.refuses(bearer(token)), '503');
    assert.equal(await proxy.refuses(bearer(token), { method: 'POST', body: 'x' }), '503');
    await part.start();
    await eventually(() => proxy.admits(bearer(token)));
  }
}

/** `run(recipe, files)` starts the proxy beside `files`; `recipe(name)` has our addresses. */
export async function checkRecipe(run) {
  const site = await newSite();
  const proxy = await new Proxy().start(site, run, false);
  const { token } = await site.enroll('carol');
  await checkRequests(proxy, site, token);
  await checkLogin(await new Proxy().start(site, run, true));
  await checkKillAndRevocation(proxy, site);
  await checkOutages(proxy, site, token);
}
