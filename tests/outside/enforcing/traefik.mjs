// Checks Traefik's recipe. tests/deploy/traefik_test.py installs Traefik and runs this.
//
// usage: SERVER=halo-server PACKAGES=DIR node traefik.mjs TRAEFIK

import { makeFolder, start, stopAll } from '../../console/server.mjs';
import { checkRecipe } from './proxy.mjs';
import { GATEWAY_TOKEN } from './site.mjs';

try {
  await checkRecipe((recipe, files) => {
    const own = ['traefik.yaml', 'traefik-routes.yaml'].map((name) => [name, recipe(name)]);
    const cwd = makeFolder({ ...files, ...Object.fromEntries(own) });
    const env = { PATH: process.env.PATH, HALO_GATEWAY_TOKEN: GATEWAY_TOKEN };
    // Traefik prints nothing when it is ready, so the shell does before it starts.
    const command = [
      'sh',
      '-c',
      'echo started; exec "$0" --configFile traefik.yaml',
      process.argv[2],
    ];
    return start(command, /started/, { cwd, env });
  });
} finally {
  await stopAll();
}
process.exit();
