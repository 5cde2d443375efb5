// A server of a test's own, with the company's policy on a forge and nothing else.

import { readFileSync, renameSync, writeFileSync } from 'node:fs';

import { hostPolicy } from './forge.mjs';
import { SESSION_KEY, Server, reserveUrl } from './server.mjs';

class Governed extends Server {
  async setUp() {
    const { folder } = this;
    // Nobody logs in with the provider, so nothing listens at its address.
    this.forge = await hostPolicy(folder, await reserveUrl());
    writeFileSync(`${folder}/secret`, SESSION_KEY, { mode: 0o600 });
    const portal = { sessionKeyFile: 'secret', ...this.forge.portal };
    writeFileSync(`${folder}/portal.json`, JSON.stringify(portal));
    return this.start();
  }

  /** Replaces a text in a file of the served policy, and waits until the server has read it. */
  async edit(file, before, after) {
    const served = async () => /^halo_server_policy_info.*/m.exec(await this.call('/metrics'))[0];
    const [old, path] = [await served(), `${this.folder}/policy/${file}`];
    writeFileSync(`${this.folder}/edited`, readFileSync(path, 'utf8').replace(before, after));
    renameSync(`${this.folder}/edited`, path);
    while ((await served()) === old) await new Promise((done) => setTimeout(done, 20));
  }
}

export const governed = () =>
  new Governed('--memory', '--policy-dir=policy', '--portal-config=portal.json').setUp();
