// The part of My tools that sets up a laptop or a managed environment.

import { here } from '../lib/address.js';
import { UNVERSIONED, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { paint, state } from '../lib/state.js';
import { action, copyable } from '../ui/buttons.js';
import { tabs } from '../ui/filters.js';
import { empty, note, outside, status } from '../ui/parts.js';

/** Each launcher's name, and what it hands out. @type {Record<string, string[]>} */
const WORDS = {
  laptop: ['Laptop', 'command'],
  devcontainer: ['Dev container', 'file'],
  codespaces: ['Codespace', 'link'],
  coder: ['Coder', 'link'],
};

/** @typedef {Api['Launch'] & {endsAt: number, devicesBefore: number}} Launch */
/** @type {Map<string, Launch>} */
const launches = new Map();
let countdown = 0;

/** @param {string} launcher @param {number} devicesBefore */
async function launch(launcher, devicesBefore) {
  const answer = await post('launch/{launcher}', { launcher, seen: UNVERSIONED });
  const endsAt = Date.now() + 1000 * (answer.ttlSeconds ?? 0);
  launches.set(launcher, { ...answer, endsAt, devicesBefore });
}

/** @param {Launch} launched @param {number} devices */
function result({ url, snippet, filename, bash, powershell, endsAt, devicesBefore }, devices) {
  if (url) return h('p', outside(url, 'Open your environment'));
  if (snippet) return [h('p', 'Save this as ', h('code', filename), '.'), copyable(snippet)];
  if (devices > devicesBefore) return h('p', status('ok', 'Your new device is enrolled.'));
  const left = Math.floor((endsAt - Date.now()) / 1000);
  if (left <= 0) return h('p', status('off', 'The command has expired.'));
  clearTimeout(countdown);
  countdown = setTimeout(paint, 1000);
  const clock = `${Math.floor(left / 60)}:${String(left % 60).padStart(2, '0')}`;
  return [
    bash && h('div', h('h3', 'Linux and macOS'), copyable(bash)),
    powershell &&
      h('div', h('h3', 'Windows, in PowerShell as administrator'), copyable(powershell)),
    note(
      'It works once, and expires in ',
      h('span', { role: 'timer' }, clock),
      '. The device appears here when the command has run.',
    ),
  ];
}

function whyNoLauncher() {
  const { selfService, ring, launchersNeedSetup } = state.me;
  if (!selfService) return 'The policy has selfService off. An owner of the policy can turn it on.';
  if (!ring) return 'You are in no ring. An owner of the policy can put you in one.';
  return launchersNeedSetup
    ? 'The server’s portal file lacks settings for that. Whoever runs the server can add them, ' +
        'and admins see here which ones.'
    : 'The policy has no launcher under selfService. An owner of the policy can add one.';
}

/** @param {string | undefined} chosen @param {number} devices How many the user has. */
export function launchers(chosen, devices) {
  const { selfService, ring, launcherSetup = [] } = state.me;
  const names = Object.keys(WORDS).filter((name) => state.me.launchers.includes(name));
  const current = names.find((name) => name === chosen) ?? names[0];
  const launched = launches.get(current);
  return h(
    'div.stack',
    selfService && ring && current
      ? [
          tabs(
            'Kinds of device',
            names.map((launcher) => ({
              title: WORDS[launcher][0],
              address: here({ launcher }),
              isCurrent: launcher === current,
            })),
          ),
          launched && result(launched, devices),
          action(
            `Get a ${launched ? 'new ' : ''}${WORDS[current][1]}`,
            () => launch(current, devices),
            { look: launched ? undefined : 'go' },
          ),
        ]
      : empty('You cannot set up a device yourself.', whyNoLauncher()),
    launcherSetup.map(({ launcher, missing }) =>
      note(status('warn', `The launcher ${launcher} is not configured: ${missing}`)),
    ),
  );
}
