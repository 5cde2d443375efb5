// Every recipe in deploy/examples/proxies must pass these checks.

import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

import { bearer, listen, reserveUrl } from '../../console/server.mjs';
import { GATEWAY_TOKEN, eventually, fill, newSite, read } from './site.mjs';

const PASSWORD = 'open sesame';
/** This is its bcrypt hash at the lowest cost. */
const HASH = '$2b$04$sOQTx4fjcxjxhuPV9kJszeq20qdAU4LB1jDTdtbKrfMs/4MbFfkBW';
const users = (separator) =>
  ['bob', 'sam', 'fay'].map((name) => `${name}@example.com${separator}${HASH}\n`).join('');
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

const UPGRADE = {
  Connection: 'keep-alive, Upgrade',
  Upgrade: 'websocket',
  'Sec-WebSocket-Version': '13',
  'Sec-WebSocket-Key': btoa('sixteen bytes!!!'),
};
const PREFLIGHT = { Origin: 'https://app.example.com', 'Access-Control-Request-Method': 'PUT' };
const LARGE_HEADERS = { maxHeaderSize: 65536 };

/** The login service answers with these headers, by the cookie. */
const sessions = new Map();

function logIn(name, groups) {
  const Cookie = `session=${randomUUID()}`;
  const user = { 'X-Halo-Subject': `${name}@example.com` };
  sessions.set(Cookie, groups ? { ...user, 'X-Halo-Groups': groups.join() } : user);
  return { Cookie };
}

function serveLogin({ url, headers }, response) {
  const isProper = url === '/oauth2/auth' && !JSON.stringify(headers).includes(GATEWAY_TOKEN);
  const user = isProper && sessions.get(headers.cookie);
  response.writeHead(user ? 202 : 401, user || {}).end();
}

/** Accepts a WebSocket by RFC 6455, and sends its first short text back. */
async function echo({ headers }, socket) {
  const accept = createHash('sha1')
    .update(`${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`)
    .digest('base64');
  socket.write(
    'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n' +
      `Sec-WebSocket-Accept: ${accept}\r\n\r\n`,
  );
  const [frame] = await once(socket, 'data');
  const payload = frame.subarray(6).map((byte, i) => byte ^ frame[2 + (i % 4)]);
  socket.end(Buffer.from([0x81, payload.length, ...payload]));
}

class Proxy {
  /** The application's requests. */
  seen = [];

  async serve(incoming, response) {
    const { method, url, headers } = incoming;
    const body = await text(incoming).catch(() => undefined);
    if (body === undefined) return;
    this.seen.push({ method, url, headers, body, response });
    response.writeHead(url === '/broken' ? 500 : 200, { 'Access-Control-Allow-Origin': '*' });
    if (url === '/stream') response.write('first');
    else response.end();
  }

  /** Enables the lines that begin with `mark`, if there is one. */
  async start(site, run, mark) {
    const application = await listen(createServer(LARGE_HEADERS, this.serve.bind(this)));
    application.server.on('upgrade', (incoming, socket) => {
      this.seen.push(incoming);
      echo(incoming, socket);
    });
    const login = await listen(createServer(LARGE_HEADERS, serveLogin));
    this.url = await reserveUrl();
    const hosts = {
      ':8000': `:${new URL(this.url).port}`,
      '127.0.0.1:4180': new URL(login.url).host,
      '127.0.0.1:8001': new URL(await reserveUrl()).host,
      '127.0.0.1:8080': new URL(site.url).host,
      '127.0.0.1:3000': new URL(application.url).host,
    };
    const recipe = (name) => {
      const file = read(`deploy/examples/proxies/${name}`);
      const used = Object.entries(hosts).filter(([address]) => file.includes(address));
      const filled = fill(file, Object.fromEntries(used));
      return mark ? filled.replace(new RegExp(`^(\\s*)${mark} `, 'gm'), '$1') : filled;
    };
    await run(recipe, { 'users.htpasswd': users(':'), 'users.caddy': users(' ') });
    await eventually(async () => assert.equal(await this.refuses({}), '401'));
    return this;
  }

  begin(headers, { method = 'GET', path = '/', body } = {}) {
    this.seen = [];
    const signal = AbortSignal.timeout(30_000);
    return request(this.url, { method, path, headers, agent: false, signal }).end(body);
  }

  async send(headers, options) {
    const [response] = await once(this.begin(headers, options), 'response');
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
    return this.user();
  }

  user() {
    const told = Object.entries(this.seen[0].headers);
    return Object.fromEntries(
      told.filter(([name, value]) => value && /^x.halo.|^authorization$/.test(name)),
    );
  }
}

async function checkStreams(proxy, credential, user) {
  assert.equal(await proxy.refuses({ ...UPGRADE, ...CLAIMS }), '401');
  const sent = proxy.begin({ ...credential, ...UPGRADE, ...CLAIMS });
  const [answer, socket] = await Promise.race([once(sent, 'upgrade'), once(sent, 'response')]);
  assert.equal(answer.statusCode, 101);
  assert.deepEqual(proxy.user(), user);
  socket.write(Buffer.from('\x81\x82\0\0\0\0hi', 'latin1'));
  assert.equal((await once(socket, 'data'))[0].toString('latin1'), '\x81\x02hi');
  socket.destroy();

  // The application ends its answer only after the client has the first part.
  const [stream] = await once(proxy.begin(credential, { path: '/stream' }), 'response');
  await once(stream, 'readable');
  proxy.seen[0].response.end(' last');
  assert.equal(await text(stream), 'first last');
}

async function checkPreflight(proxy) {
  const method = 'OPTIONS';
  const answer = await proxy.send(
    { ...PREFLIGHT, ...CLAIMS, ...basic('bob', 'wrong') },
    { method },
  );
  assert.equal(answer.headers['access-control-allow-origin'], '*');
  assert.deepEqual(proxy.user(), {});
  assert.equal(await proxy.refuses(PREFLIGHT), '401');
  assert.equal(await proxy.refuses({ Origin: PREFLIGHT.Origin }, { method }), '401');
  assert.equal(await proxy.refuses({ ...PREFLIGHT, ...UPGRADE }, { method }), '401');
  for (const framing of [{ 'Content-Length': 2 }, { 'Transfer-Encoding': 'chunked' }]) {
    assert.match(
      await proxy.refuses({ ...PREFLIGHT, ...framing }, { method, body: '{}' }),
      /^[45]/,
    );
  }
}

/** These hold with every kind of login. */
async function checkApplication(proxy, credential, user) {
  await checkStreams(proxy, credential, user);
  await checkPreflight(proxy);
  const names = [
    'X-Forwarded-For',
    'X-Forwarded-Host',
    'X-Forwarded-Proto',
    'X-Real-IP',
    'Forwarded',
  ];
  const forged = Object.fromEntries(names.map((name) => [name, 'forged']));
  await proxy.admits({ ...credential, ...forged }, { method: 'POST', path: '/a%2Fb?c', body: 'x' });
  const [{ method, url, body, headers }] = proxy.seen;
  assert.deepEqual([method, url, body], ['POST', '/a%2Fb?c', 'x']);
  assert.doesNotMatch(JSON.stringify(headers), /forged/);
  assert.equal(headers['x-forwarded-for'], '127.0.0.1');
  assert.equal(`${headers['x-forwarded-proto']}://${headers.host}`, proxy.url);
}

async function checkRequests(proxy, site, token) {
  const carol = identity('carol', 'canary', 'opus-canary=control');
  assert.deepEqual(await proxy.admits({ ...bearer(token), ...CLAIMS }), carol);
  await checkApplication(proxy, bearer(token), carol);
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
  assert.equal(await proxy.refuses({ ...basic('fay'), ...CLAIMS }), '403 posture');
  await checkApplication(proxy, basic('bob'), identity('bob', 'everyone'));
}

async function checkLoginService(proxy) {
  const many = Array.from({ length: 600 }, () => randomUUID());
  const dana = identity('dana', 'canary', 'opus-canary=opus');
  await checkApplication(proxy, logIn('dana', [...many, 'ai-platform']), dana);
  assert.deepEqual(await proxy.admits({ ...logIn('bob'), ...CLAIMS }), identity('bob', 'everyone'));
  assert.equal(await proxy.refuses({ Cookie: 'session=wrong', ...CLAIMS }), '401');
  assert.equal(await proxy.refuses({ ...logIn('fay'), ...CLAIMS }), '403 posture');
  for (const more of [CLAIMS, { Connection: 'close, X-Halo-Groups' }]) {
    const bob = logIn('bob', ['finance', 'env=prod']);
    assert.equal(await proxy.refuses({ ...bob, ...more }), '403 posture');
  }
}

async function checkBlockedWrites(proxy, site, token) {
  const unlock = await site.lock('halo_journal');
  await eventually(async () => assert.equal((await fetch(`${site.url}/readyz`)).status, 503));
  // The proxies probe every 2 seconds.
  await sleep(2500);
  await proxy.admits(bearer(token));
  await unlock();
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
  const proxy = await new Proxy().start(site, run);
  const { token } = await site.enroll('carol');
  await checkRequests(proxy, site, token);
  // Only her device tells Halo that she is in the ring `strict`.
  await site.enroll('fay', ['finance']);
  await checkLogin(await new Proxy().start(site, run, '#login'));
  await checkLoginService(await new Proxy().start(site, run, '#sso'));
  await checkBlockedWrites(proxy, site, token);
  await checkKillAndRevocation(proxy, site);
  await checkOutages(proxy, site, token);
}
