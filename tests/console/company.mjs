// A server with a policy, an identity provider, a registry, a forge and some life in it.
// The tests of a lane share it, so each leaves alone what others read.

import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { hostPolicy } from './forge.mjs';
import { runAdapter } from './runner.mjs';
import {
  SESSION_KEY,
  Server,
  as,
  bearer,
  forManyTests,
  lane,
  listen,
  makeFolder,
  packages,
  reserveUrl,
  start,
} from './server.mjs';

export const MARKUP = '<img src=x onerror=alert(1)>';
export const ARABIC = 'أحتاج إلى قراءة التذاكر من داخل المحرر';
export const LONG = 'averylongname'.repeat(12);
export const CLUSTERS = '/api/hyperfleet/v1/clusters';
const ADAPTERS = ['validation', 'dns', 'pullsecret', 'hypershift'];
const DNS_SCRIPT = `case $input in
  *us-east*) echo 'The quota of its zone is used up.' >&2; exit 1 ;;
esac`;

/** Serves a real provider, which logs olga in as a viewer without asking. */
async function serveProvider({ server, url }, halo) {
  const { Provider } = await import(packages.resolve('oidc-provider'));
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const claims = {
    sub: 'olga',
    email: 'olga@example.com',
    email_verified: true,
    groups: ['viewer'],
  };
  const provider = new Provider(url, {
    clients: [
      { client_id: 'halo', client_secret: SESSION_KEY, redirect_uris: [`${halo}/auth/callback`] },
    ],
    jwks: { keys: [privateKey.export({ format: 'jwk' })] },
    cookies: { keys: [SESSION_KEY] },
    claims: { email: ['email', 'email_verified'], profile: ['groups'] },
    conformIdTokenClaims: false,
    features: { devInteractions: { enabled: false } },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    findAccount: () => ({ accountId: 'olga', claims: () => claims }),
  });
  server.on('request', async (request, response) => {
    if (!request.url.startsWith('/interaction/')) return provider.callback()(request, response);
    const grant = new provider.Grant({ accountId: 'olga', clientId: 'halo' });
    grant.addOIDCScope('openid profile email');
    await provider.interactionFinished(request, response, {
      login: { accountId: 'olga' },
      consent: { grantId: await grant.save() },
    });
  });
}

class Company extends Server {
  /** The audit sink answers with this status. */
  sinkStatus = 200;

  async setUp() {
    const cwd = this.folder;
    const provider = await listen();
    this.url = await reserveUrl();
    this.issuer = provider.url;
    await serveProvider(provider, this.url);
    const config = 'version: 0.1\nstorage: {inmemory: {}}\nhttp: {addr: "127.0.0.1:0"}\n';
    const { found: registry } = await start(
      ['docker-registry', 'serve', 'config'],
      /listening on ([\d.:]+)"/,
      { cwd: makeFolder({ config }) },
    );
    const env = { PATH: process.env.PATH, HOME: cwd, REPOSITORY: `http://${registry}/v2/releases` };
    const script = fileURLToPath(new URL('prepare.sh', import.meta.url));
    this.digest = String(execFileSync(script, { cwd, env })).trim();
    this.forge = await hostPolicy(cwd, provider.url);
    writeFileSync(`${cwd}/secret`, SESSION_KEY);
    writeFileSync(
      `${cwd}/portal.json`,
      JSON.stringify({
        baseURL: this.url,
        sessionKeyFile: 'secret',
        oidcClientSecretFile: 'secret',
        registry: `${registry}/releases`,
        registryPlainHTTP: true,
        pubKeyFile: 'release.pub',
        halodURL: 'https://downloads.example.com/halod',
        halodSHA256: { 'linux-amd64': '0'.repeat(64) },
        codespacesURL: 'https://spaces.example.com/{ring}',
        supportURL: 'https://help.example.com/',
        ...this.forge.portal,
      }),
    );
    await this.serveSink();
    await this.start();
    await this.populateGovernance();
    // A start signs the head. A short interval would add entries in the middle of other tests.
    await this.stop();
    await this.start();
    await this.populate();
    return this;
  }

  async serveSink() {
    const { server, url } = await listen();
    server.on('request', (request, response) =>
      request.resume().on('end', () => response.writeHead(this.sinkStatus).end()),
    );
    const sinks = [{ name: 'siem', type: 'webhook', url }];
    writeFileSync(
      `${this.folder}/audit.json`,
      JSON.stringify({ export: { pollIntervalSeconds: 1, sinks } }),
    );
  }

  spend = (...records) =>
    this.call(
      'gateway/budget/usage',
      { batch: randomUUID(), records },
      bearer(readFileSync(`${this.folder}/gateway`, 'utf8').trim()),
    );

  async populateGovernance() {
    await this.group('platform', [
      await this.provision('alice', { displayName: 'Alice Moreau' }),
      await this.provision('gus', { displayName: 'Gus Lindqvist', active: false }),
      await this.provision(LONG, { displayName: MARKUP }),
    ]);
    await this.spend(
      { usd: 8210 },
      { subject: 'alice@example.com', usd: 52, tokens: 1_240_000 },
      { subject: 'bob@example.com', usd: 42.5, tokens: 910_000 },
      { subject: `${LONG}@example.com`, usd: 5.5, tokens: 87_000 },
    );
  }

  async populate() {
    for (const [i, name] of ['bob', 'dana', 'emre', 'farah', 'noor', 'developer'].entries()) {
      await this.enroll(name, { hostname: `lt-20${i}`, ring: i < 3 ? 'beta' : 'stable' });
    }
    await this.enroll(LONG, { hostname: LONG, digest: `sha256:${'41d9'.repeat(16)}` });
    await this.enroll(`${MARKUP}/?#%`, { hostname: MARKUP, drift: [MARKUP, LONG] });
    this.laptop = await this.enroll('alice', { hostname: 'lt-4471', ring: 'beta' });
    for (let i = 0; i < 20; i++)
      await this.laptop.report({ drift: i > 16 ? ['settings.json'] : [] });
    await this.call('toggles/github-mcp/kill', {
      reason: `Its output held live tokens. ${MARKUP}`,
    });
    await this.call('revocations', { subject: 'agent:planner', reason: `It leaked. ${MARKUP}` });
    await this.populateTokens();
    await this.request('noor', 'mcp-server', 'tickets', ARABIC);
    await this.request(LONG, 'ring-opt-in', 'beta', `${MARKUP} ${LONG}`);
    const denied = await this.request('alice', 'model', 'large', 'I write the release notes.');
    await this.call(`requests/${denied.id}/deny`, { note: 'Try the smart one first.' });
    await this.populateClusters();
  }

  /** A runner that has stopped leaves the later clusters and changes without its report. */
  async populateClusters() {
    const runners = await Promise.all(
      ADAPTERS.map((name) => runAdapter(this, name, 'Cluster', name === 'dns' ? DNS_SCRIPT : '')),
    );
    const reconcile = async (change) => {
      const cluster = await change;
      for (const runner of runners) await runner.reported(cluster);
      return cluster;
    };
    const create = (name) =>
      this.call(CLUSTERS, {
        kind: 'Cluster',
        name,
        spec: { nodes: 40 },
        labels: { region: name.slice(0, 7) },
      });
    await reconcile(create('eu-west-prod-01'));
    const { href } = await reconcile(create('eu-west-prod-03'));
    await runners.pop().stop();
    const spec = { nodes: 60, note: MARKUP };
    this.waiting = await reconcile(this.call(href, { spec }, undefined, 'PATCH'));
    await runners.pop().stop();
    await reconcile(create('us-east-batch-11'));
    await Promise.all(runners.map((runner) => runner.stop()));
  }

  async populateTokens() {
    const create = (name, role, more) => this.call('service-tokens', { name, role, ...more });
    const { serviceToken } = await create(LONG.slice(0, 63), 'operator', { owner: LONG });
    await this.call(`service-tokens/${serviceToken.id}/revoke`, { reason: `It leaked. ${MARKUP}` });
    await create('dashboard', 'viewer', { ttl: '3d', owner: MARKUP });
    await create('dns-adapter', 'admin', { owner: 'network', description: 'It reports zones.' });
  }

  async enroll(name, { ring = 'stable', ...state }, token) {
    token ??= (await this.call('launch/laptop', {}, as(name, [ring]))).token;
    const config = await this.call('enroll', { token }, {});
    const harnesses = { 'claude-code': { want: '2.1.0', installed: '2.1.0' } };
    const report = (changes) =>
      this.call(
        'fleet/report',
        { ring, digest: this.digest, harnesses, ...state, ...changes },
        bearer(/deviceToken: (\S+)/.exec(config)[1]),
      );
    await report();
    return { id: /, device ([\w-]{36})/.exec(config)[1], report };
  }

  request = (name, kind, item, justification = 'I need it.') =>
    this.call('requests', { kind, item, justification }, as(name));

  proposed = (prefix) => this.forge.proposed(prefix);
}

export const company = () =>
  (lane.getStore().company ??= forManyTests(() =>
    new Company(
      '--data-dir=data',
      '--policy-dir=policy',
      '--portal-config=portal.json',
      '--killswitch-key-file=kill.key',
      '--gateway-token-file=gateway',
      '--scim-token-sha256-file=scim',
      '--audit-config=audit.json',
      '--audit-signing-key-file=audit.key',
    ).setUp(),
  ));

/** Lists each page's address, the permission that it needs, and a text that it must show. */
export const pagesOf = (server) => [
  ['features', 'read', 'A feature appears in the menu'],
  ['', 'read', 'us-east-batch-11 failed in dns'],
  ['kiosk', 'session', '2.1.0'],
  ['debug', 'session', 'smart-next'],
  ['kills', 'read', MARKUP],
  ['experiments', 'read', '25% of beta'],
  ['experiments/smart-next', 'read', '500 samples of each variant'],
  ['toggles', 'read', MARKUP],
  ['toggles/web-search', 'read', 'On for 100% of everyone in ring beta.'],
  ['rollouts', 'read', 'Active at step 2 of 3'],
  ['rollouts/smart-everyone', 'read', 'halo.api.error_rate is at most 2% worse.'],
  ['effects', 'read', 'Halo opened or sent these'],
  ['fleet', 'read', LONG],
  [`devices/${server.laptop.id}`, 'read', 'lt-4471 reported drift in settings.json'],
  ['releases', 'read', '1 on 41d941'],
  [`resources?show=${server.waiting.id}`, 'read', 'spec.nodes 40 → 60'],
  [`resources/${server.waiting.id}`, 'read', 'at an older generation'],
  ['kinds', 'read', 'Configuration'],
  ['approvals', 'approve', 'Everyone on profile base gets it'],
  ['users', 'read', MARKUP],
  ['users/alice@example.com', 'read', 'Undo the change to settings.json'],
  ['directory', 'read', MARKUP],
  ['directory/platform', 'read', 'It has 3 members.'],
  ['revocations', 'admin', MARKUP],
  ['tokens', 'admin', MARKUP],
  ['budgets', 'read', '$50 or 2,000,000 tokens in any 24h'],
  ['budgets/daily', 'read', '104% used, calls are refused'],
  ['policy', 'read', 'Read(.env)'],
  ['audit', 'audit', 'Chain intact'],
  ['sinks', 'audit', 'Signature'],
  ['replicas', 'admin', 'Sends the audit log to a sink'],
  ['streams', 'admin', 'Kills and restores'],
  ['streams/devices?from=1&show=devices:1', 'admin', '"token_hash": "***"'],
  ['transactions/1', 'admin', 'It committed'],
];
