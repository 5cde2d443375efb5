// The real runner of adapters, `halo adapter run`.

import assert from 'node:assert/strict';
import { once } from 'node:events';

import { TOKEN, makeFolder, start } from './server.mjs';

/** Runs a shell script as the adapter `name`. The script has the resource's JSON in `$input`. */
export async function runAdapter(server, name, kind, script) {
  const cwd = makeFolder({ script: `input=$(cat)\n${script}\n` });
  const runner = [process.env.HALO, 'adapter', 'run', name, `--kind=${kind}`, '--backoff=1h'];
  const { child } = await start(
    ['sh', '-c', 'echo started; exec "$@"', 'sh', ...runner, '--', 'sh', 'script'],
    /started/,
    { cwd, env: { PATH: process.env.PATH, HOME: cwd, HALO_SERVER: server.url, HALO_TOKEN: TOKEN } },
  );
  return {
    /** Waits for this adapter's report on the resource's generation. */
    async reported({ href, generation }) {
      const isIt = (one) => one.adapter === name && one.observed_generation === generation;
      while (!(await server.call(`${href}/statuses`)).items.some(isIt)) {
        assert.equal(child.exitCode, null, `The runner of ${name} has ended.`);
        await new Promise((done) => setTimeout(done, 20));
      }
    },
    stop: () => child.kill('SIGTERM') && once(child, 'exit'),
  };
}
