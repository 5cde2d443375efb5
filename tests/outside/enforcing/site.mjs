// A server on Postgres with the policy of docs/control-plane/policy.md, and the examples of
// docs/control-plane/kills.md.

import assert from 'node:assert/strict';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

import {
  SESSION_KEY,
  Server,
  as,
  makeFolder,
  postgres,
  reserveUrl,
  session,
  start,
} from '../../console/server.mjs';

export const GATEWAY_TOKEN = randomBytes(32).toString('hex');

export const read = (path) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

/** Returns the first code block of a page that contains `text`. */
export function block(page, text) {
  const blocks = [...read(`docs/${page}`).matchAll(/^```\w*\n(.*?)^```$/gms)];
  const found = blocks.find(([, code]) => code.includes(text));
  assert.ok(found, `${page} has no block with ${text}`);
  return found[1];
}

/** Replaces each key of `values` with its value in one pass. Each must be there. */
export function fill(text, values) {
  const keys = Object.keys(values);
  keys.forEach((key) => assert.ok(text.includes(key), `${key} is missing`));
  const any = new RegExp(keys.map((key) => key.replace(/\W/g, '\\$&')).join('|'), 'g');
  return text.replace(any, (key) => values[key]);
}

/** Repeats `check` until it passes, for a minute at most. */
export async function eventually(check) {
  for (const end = Date.now() + 60_000; ; await sleep(50)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
  }
}

const STRICT_RING = `---
apiVersion: halos.dev/v1
kind: Ring
name: strict
order: 2
profile: engineering
posture: enforce
membership: {users: [sam@example.com], groups: [finance]}
`;

const newKey = () =>
  generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });

class Site extends Server {
  store = postgres();

  async setUp(documents) {
    this.url = await reserveUrl();
    const root = block('control-plane/policy.md', 'org: acme');
    const policy = makeFolder({
      'halos.yaml': `${root}agents: {actors: [{name: planner}]}\n`,
      'acme.yaml': block('control-plane/policy.md', 'kind: Toggle') + STRICT_RING + documents,
    });
    const keys = makeFolder({
      gateway: GATEWAY_TOKEN,
      kill: newKey(),
      workload: newKey(),
      session: SESSION_KEY,
    });
    const portal = JSON.stringify({ baseURL: this.url, sessionKeyFile: `${keys}/session` });
    this.flags = [
      `--database-url-file=${this.store.urlFile}`,
      '--auto-migrate',
      '--database-request-timeout=3s',
      `--policy-dir=${policy}`,
      `--portal-config=${makeFolder({ portal })}/portal`,
      `--gateway-token-file=${keys}/gateway`,
      '--gateway-trust-subject',
      `--killswitch-key-file=${keys}/kill`,
      `--workload-key-file=${keys}/workload`,
    ];
    await this.store.start();
    return this.start();
  }

  /** Returns the id and the token of a new device of NAME@example.com. */
  async enroll(name, groups = []) {
    const { token } = await this.call('me/enrollments', {}, as(name, groups));
    const config = await this.call('enroll', { token, withoutAgent: true }, {});
    return {
      id: /, device ([\w-]{36})/.exec(config)[1],
      token: /deviceToken: (\S+)/.exec(config)[1],
    };
  }

  /** Returns the credential of an agent that acts for NAME@example.com. */
  async delegate(name, groups) {
    const body = new URLSearchParams({
      grant_type: 'urn:ietf:params:oauth:grant-type:token-exchange',
      subject_token_type: 'urn:halos:params:oauth:token-type:session',
      subject_token: session(name, groups),
      actor_id: 'planner',
    });
    const answer = await fetch(`${this.url}/api/v1/token/exchange`, { method: 'POST', body });
    assert.equal(answer.status, 200, await answer.clone().text());
    return (await answer.json()).access_token;
  }

  /** Keeps writers from a table, and returns the function that lets them in again. */
  async lock(table) {
    const command = ['psql', '-X', readFileSync(this.store.urlFile, 'utf8')];
    command.push('-c', `begin; lock table ${table} in exclusive mode`, '-f', '-');
    const { child } = await start(command, /LOCK TABLE/);
    return () => {
      child.stdin.end();
      return once(child, 'exit');
    };
  }

  killBoth = () =>
    Promise.all(
      ['toggles/docs-search', 'experiments/opus-canary'].map((name) =>
        this.call(`${name}/kill`, { reason: 'It fails.' }),
      ),
    );
}

/** `documents` are added to the policy. */
export const newSite = (documents = '') => new Site().setUp(documents);
