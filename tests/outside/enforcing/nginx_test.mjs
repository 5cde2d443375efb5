import { makeFolder, start } from '../../console/server.mjs';
import { checkRecipe } from './proxy.mjs';
import { GATEWAY_TOKEN, fill } from './site.mjs';

/** Stands for the system's nginx.conf. One process keeps its user, and so can read our files. */
const MAIN = `daemon off;
master_process off;
pid nginx.pid;
error_log stderr notice;
events {}
http {
  access_log off;
  client_body_temp_path body;
  proxy_temp_path proxy;
  fastcgi_temp_path fastcgi;
  uwsgi_temp_path uwsgi;
  scgi_temp_path scgi;
  include recipe.conf;
}`;

export const recipeEnforcesHalosAnswers = () =>
  checkRecipe((recipe, files) => {
    const own = fill(recipe('nginx.conf'), { GATEWAY_TOKEN });
    const cwd = makeFolder({ ...files, 'nginx.conf': MAIN, 'recipe.conf': own });
    const command = ['/usr/sbin/nginx', '-e', 'stderr', '-p', cwd, '-c', 'nginx.conf'];
    return start(command, /using the .* event method/, { cwd });
  });
recipeEnforcesHalosAnswers.needsNoBrowser = true;
