// The forge that hosts a test's policy. It is the real Gitea if HALO_TEST_GITEA describes one, as
// tests/deploy/console_test.py does. Debian has no Gitea, so CI uses a stand-in for `gh`.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';

/** Line N of the file `pulls` has the branch of pull request N. */
const GH = `#!/bin/sh
cd "\${0%/*}"
[ -e down ] && echo 'The forge is down.' >&2 && exit 1
verb=$2 target=$3 url=https://git.example.com/acme/policy/pull
while [ $# -gt 0 ]; do [ "$1" = --head ] && head=$2; shift; done
case $verb in
  create) echo "$head" >>pulls; echo "$url/$(wc -l <pulls)" ;;
  close) : >"closed.\${target##*/}" ;;
  list)
    n=$(grep -nxF "$head" pulls | tail -n 1 | cut -d: -f1)
    [ -e "closed.$n" ] && state=CLOSED || state=OPEN
    [ -n "$n" ] && echo "[{\\"url\\": \\"$url/$n\\", \\"state\\": \\"$state\\"}]" || echo [] ;;
esac
`;

const git = (cwd, ...words) =>
  String(execFileSync('git', words, { cwd, env: { PATH: process.env.PATH, HOME: cwd } }));

function standIn(folder) {
  writeFileSync(`${folder}/gh`, GH, { mode: 0o700 });
  writeFileSync(`${folder}/pulls`, '');
  git(folder, 'init', '-q', '--bare', '-b', 'main', 'remote.git');
  return {
    origin: `${folder}/remote.git`,
    pulls: () =>
      (readFileSync(`${folder}/pulls`, 'utf8').match(/.+/g) ?? []).map(
        (_, i) => `https://git.example.com/acme/policy/pull/${i + 1}`,
      ),
    close: (number) => writeFileSync(`${folder}/closed.${number}`, ''),
    fail: () => writeFileSync(`${folder}/down`, ''),
    recover: () => rmSync(`${folder}/down`),
  };
}

async function gitea(folder, { url, user, token, adminToken }) {
  async function call(method, path, body) {
    const response = await fetch(`${url}/api/v1/${path}`, {
      method,
      body: JSON.stringify(body),
      headers: { Authorization: `token ${adminToken}`, 'Content-Type': 'application/json' },
    });
    assert.ok(response.ok, `${path}: ${response.status}`);
    return response.json();
  }
  const name = randomUUID();
  const repository = `repos/${user}/${name}`;
  const giveToken = (text) => writeFileSync(`${folder}/forge-token`, text, { mode: 0o600 });
  await call('POST', 'user/repos', { name, private: true, default_branch: 'main' });
  giveToken(token);
  return {
    origin: `${url}/${user}/${name}.git`,
    header: `Authorization: token ${adminToken}`,
    settings: { forge: 'gitea', forgeTokenFile: `${folder}/forge-token` },
    isEmpty: async () => (await call('GET', repository)).empty,
    pulls: async () =>
      (await call('GET', `${repository}/pulls?state=all`))
        .sort((a, b) => a.number - b.number)
        .map((pull) => pull.html_url),
    close: (number) => call('PATCH', `${repository}/pulls/${number}`, { state: 'closed' }),
    fail: () => giveToken('0'.repeat(40)),
    recover: () => giveToken(token),
  };
}

/**
 * Copies the test's policy into `folder` and into a new repository. The result has the keys for the
 * `portal` file. `pulls()` lists the URLs of all pull requests, the oldest first.
 */
export async function hostPolicy(folder, issuer) {
  const [policy, review] = [`${folder}/policy`, `${folder}/review`];
  cpSync(new URL('policy', import.meta.url), policy, { recursive: true });
  const root = `${policy}/halos.yaml`;
  writeFileSync(root, readFileSync(root, 'utf8').replace('ISSUER', issuer));
  cpSync(policy, review, { recursive: true });
  const { HALO_TEST_GITEA: real } = process.env;
  const forge = real ? await gitea(folder, JSON.parse(real)) : standIn(folder);
  for (const clone of ['clone', 'review']) {
    git(folder, 'init', '-q', '-b', 'main', clone);
    git(folder, '-C', clone, 'remote', 'add', 'origin', forge.origin);
  }
  if (forge.header) git(review, 'config', 'http.extraHeader', forge.header);
  git(review, 'add', '.');
  git(review, '-c', 'user.name=Bob', '-c', 'user.email=bob@example.com', 'commit', '-qm', 'Begin');
  git(review, 'push', '-q', 'origin', 'main');
  while (await forge.isEmpty?.()) await new Promise((done) => setTimeout(done, 50));
  return {
    ...forge,
    portal: { policyRepoDir: `${folder}/clone`, ...forge.settings },
    /** Merges the pushed branch whose name begins with `prefix`. The served policy stays. */
    merge(prefix) {
      git(review, 'fetch', '-q', 'origin');
      const commit = git(review, 'rev-parse', `--remotes=origin/halos/${prefix}*`).trim();
      git(review, 'push', '-q', 'origin', `${commit}:main`);
    },
    /** Returns the diffs of the pushed branches whose names begin with `prefix`. */
    proposed(prefix) {
      git(review, 'fetch', '-q', 'origin');
      return git(review, 'log', '-p', `--remotes=origin/halos/${prefix}*`, '^main');
    },
  };
}
