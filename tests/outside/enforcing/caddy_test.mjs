import { makeFolder, start } from '../../console/server.mjs';
import { checkRecipe } from './proxy.mjs';
import { GATEWAY_TOKEN } from './site.mjs';

export const recipeEnforcesHalosAnswers = () =>
  checkRecipe((recipe, files) => {
    const cwd = makeFolder({ ...files, Caddyfile: recipe('Caddyfile') });
    const env = { PATH: process.env.PATH, HOME: cwd, HALO_GATEWAY_TOKEN: GATEWAY_TOKEN };
    return start(['caddy', 'run'], /serving initial configuration/, { cwd, env });
  });
recipeEnforcesHalosAnswers.needsNoBrowser = true;
