// Real processes for the tests: halo-server and Postgres. They end when this process does.

import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { execFileSync, spawn } from 'node:child_process';
import { createHash, createHmac, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { Agent, createServer, request } from 'node:http';
import { createRequire } from 'node:module';
import { connect, createServer as createTcpServer } from 'node:net';
import { text } from 'node:stream/consumers';

export const packages = createRequire(`${process.env.PACKAGES}/`);
/** Tests run in lanes. A lane has a `company`, and `servers`, `contexts` and `problems`. */
export const lane = new AsyncLocalStorage();
/** A server ends with the test that has made it, unless it is made within `make`. */
export const forManyTests = (make) => lane.run({ ...lane.getStore(), servers: [] }, make);
export const TOKEN = randomBytes(32).toString('hex');
export const FLEET_TOKEN = randomBytes(32).toString('hex');
export const SESSION_KEY = randomBytes(32).toString('hex');
const SCIM_TOKEN = randomBytes(32).toString('hex');

const agent = new Agent({ keepAlive: true, timeout: 2000 });
const children = new Set();
const folders = [];

export function makeFolder(files = {}, parent = '/tmp') {
  const folder = mkdtempSync(`${parent}/halo.`);
  folders.push(folder);
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(`${folder}/${name}`, content, { mode: 0o600 });
  }
  return folder;
}

/** Starts a program, and waits until its output matches `ready`. */
export function start(command, ready, options) {
  const child = spawn('setpriv', ['--pdeathsig', 'INT', ...command], options);
  children.add(child);
  return new Promise((resolve, reject) => {
    let output = '';
    const read = (chunk) => {
      output = output.slice(-4000) + chunk;
      const match = ready.exec(output);
      if (match) resolve({ child, found: match[1] });
    };
    child.stdout.on('data', read);
    child.stderr.on('data', read);
    child.on('exit', () => {
      children.delete(child);
      reject(new Error(`${command[0]} ended: ${output}`));
    });
  });
}

async function stop(child, signal) {
  if (child?.kill(signal)) await once(child, 'exit');
}

export async function stopAll() {
  agent.destroy();
  await Promise.all([...children].map((child) => stop(child, 'SIGINT')));
  folders.forEach((folder) => rmSync(folder, { recursive: true, force: true }));
}

export async function listen(server = createServer()) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { server, url: `http://127.0.0.1:${server.address().port}` };
}

/**
 * Returns a URL whose port is held until this process ends, as tests/support/reserved_address.h
 * does. Node cannot just bind a socket, so the holder is one end of an idle connection. Only
 * `localAddress` makes Node bind it first, with SO_REUSEADDR.
 */
export async function reserveUrl() {
  const { server } = await listen(createTcpServer());
  const { address, port } = server.address();
  const holder = connect({ host: address, port, localAddress: address });
  const [[peer]] = await Promise.all([once(server, 'connection'), once(holder, 'connect')]);
  server.close();
  peer.unref();
  holder.unref();
  return `http://${address}:${holder.localPort}`;
}

/** Seals a session of NAME@example.com. The test's policy maps each group to the same role. */
export function session(name, groups = [name]) {
  const now = Date.now();
  const claims = {
    s: `${name}@example.com`,
    g: groups,
    t: now * 1e6,
    e: Math.ceil(now / 1e3) + 43200,
  };
  const body = Buffer.from(JSON.stringify(claims)).toString('base64url');
  return `${body}.${createHmac('sha256', SESSION_KEY).update(body).digest('base64url')}`;
}

export const as = (...user) => ({ Cookie: `halo_session=${session(...user)}` });
export const bearer = (token) => ({ Authorization: `Bearer ${token}` });

export class Server {
  folder = makeFolder({
    admins: `root:${TOKEN}`,
    fleet: FLEET_TOKEN,
    scim: createHash('sha256').update(SCIM_TOKEN).digest('hex'),
  });

  constructor(...flags) {
    this.flags = flags;
    lane.getStore()?.servers?.push(this);
  }

  /** A second start uses the first one's port. */
  async start({ takesReports = true } = {}) {
    this.url ??= await reserveUrl();
    // A server with a signing key makes no store.
    if (!this.child && this.flags.some((flag) => flag.includes('-key-file='))) {
      const store = this.flags.find((flag) => /^--(data-dir|database-url-file)=/.test(flag));
      execFileSync(
        process.env.SERVER,
        ['migrate', '--new-store', store ?? '--data-dir=halo-data'],
        { cwd: this.folder, env: {}, stdio: 'pipe' },
      );
    }
    ({ child: this.child } = await start(
      [
        process.env.SERVER,
        'serve',
        `--listen=${new URL(this.url).host}`,
        '--log-level=warn',
        '--admin-token-file=admins',
        ...(takesReports ? ['--fleet-token-file=fleet'] : []),
        ...this.flags,
      ],
      /^listening on /m,
      { cwd: this.folder, env: { PATH: `${this.folder}:${process.env.PATH}`, HOME: this.folder } },
    ));
    return this;
  }

  stop = () => stop(this.child, 'SIGINT');
  kill = () => stop(this.child, 'SIGKILL');

  scim = (kind, fields) =>
    this.call(
      `/scim/v2/${kind}s`,
      { schemas: [`urn:ietf:params:scim:schemas:core:2.0:${kind}`], ...fields },
      bearer(SCIM_TOKEN),
    );
  provision = (name, fields) => this.scim('User', { userName: `${name}@example.com`, ...fields });
  group = (displayName, users) =>
    this.scim('Group', { displayName, members: users.map(({ id }) => ({ value: id })) });

  /** Posts `body`, or sends a GET without one, and demands success. */
  async call(path, body, headers = bearer(TOKEN), method = body ? 'POST' : 'GET') {
    const sent = request(new URL(path, `${this.url}/api/v1/`), {
      agent,
      method,
      headers: { ...headers, 'Content-Type': 'application/json' },
    });
    const [response] = await once(sent.end(JSON.stringify(body)), 'response');
    const answer = await text(response);
    assert.ok(response.statusCode < 300, `${path}: ${answer}`);
    return /^[[{]/.test(answer) ? JSON.parse(answer) : answer;
  }
}

/** Makes a Postgres cluster that listens on a unix socket. It cannot run as root. */
export function postgres() {
  const cwd = makeFolder({}, process.env.HALO_TEST_CLUSTERS);
  const bin = `/usr/lib/postgresql/${Math.max(...readdirSync('/usr/lib/postgresql'))}/bin`;
  const user = process.getuid() ? [] : ['--reuid=postgres', '--regid=postgres', '--clear-groups'];
  if (user.length) execFileSync('chown', ['postgres', cwd]);
  execFileSync(
    'setpriv',
    [...user, `${bin}/initdb`, '-NDdata', '-Uhalo', '-Atrust', '-EUTF8', '--locale=C'],
    { cwd },
  );
  let running;
  return {
    urlFile: `${makeFolder({ url: `postgresql://halo@/postgres?host=${cwd}` })}/url`,
    async start() {
      const command = [...user, `${bin}/postgres`, '-Ddata', '-k', cwd, '-h', ''];
      running = await start(command, /ready to accept/, { cwd });
    },
    stop: () => stop(running.child, 'SIGINT'),
    sql: (statement) =>
      execFileSync(`${bin}/psql`, ['-Xh', cwd, '-Uhalo', '-dpostgres', '-c', statement]),
  };
}
