// The page on which a person hands their session to `halo login`.

import { href } from '../lib/address.js';
import { UNVERSIONED, post } from '../lib/api.js';
import { find, h, valuesOf } from '../lib/dom.js';
import { paint, state } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { facts, field, head, mistake, note, say, time } from '../ui/parts.js';
import { explain } from '../ui/states.js';

/** @type {string[]} */
export const lists = [];

/**
 * @typedef {{code?: string, login?: Api['CliLogin'], outcome?: string, failure?: Child}} Step
 * @type {Step}
 */
let step = {};
let isBusy = false;

/** @param {() => Promise<Step>} work */
async function advance(work) {
  if (isBusy) return;
  isBusy = true;
  step = await work().catch((error) => ({ failure: explain(error) }));
  isBusy = false;
  paint();
  find('main input')?.focus();
}

/** @param {string} code @returns {Promise<Step>} */
const lookUp = async (code) => ({
  // The server ignores other characters, so a link could use them to put words on the page.
  code: code.replace(/[^A-Za-z-]/g, '').toUpperCase(),
  login: await post('cli-logins/lookup', { seen: UNVERSIONED }, { code }),
});

/** @param {'confirm' | 'deny'} outcome */
const decide = (outcome) =>
  advance(async () => {
    await post(`cli-logins/${outcome}`, { seen: UNVERSIONED }, { code: step.code });
    return { outcome };
  });

const warning = () =>
  say(
    'warn',
    'Go on only if you ran halo login yourself, just now.',
    'If somebody sent you this link or the code, they would act as you.',
  );

function codeForm() {
  /** @param {SubmitEvent} event */
  const onsubmit = (event) => {
    event.preventDefault();
    const { code } = valuesOf(event.target);
    advance(() => lookUp(code));
  };
  return h(
    'form.stack',
    { onsubmit },
    warning(),
    field(
      'Code',
      h('input', {
        name: 'code',
        required: true,
        autofocus: true,
        maxlength: 32,
        autocomplete: 'off',
        autocapitalize: 'characters',
        spellcheck: 'false',
        'aria-invalid': Boolean(step.failure),
      }),
      'as your terminal shows it',
    ),
    mistake(step.failure),
    h('button.btn.go', 'Continue'),
  );
}

/** @param {Api['CliLogin']} login */
const question = ({ host, address, sameAddress, startedAt, sessionEndsAt }) => [
  warning(),
  facts({
    Code: [h('b', step.code), note('Your terminal must show the same.')],
    Machine: host && [host, note('The command gave this name itself.')],
    Address: [
      address,
      note(sameAddress ? 'This browser has the same.' : 'This browser has another address.'),
    ],
    Asked: time(startedAt),
    'Acts as': h('bdi', state.me.id),
    Until: time(sessionEndsAt, (at) => new Date(at).toLocaleString()),
  }),
  h(
    'div.acts',
    action('Confirm', () => decide('confirm'), { look: 'go' }),
    action('Deny', () => decide('deny')),
  ),
];

const result = () => [
  h(
    'div',
    { role: 'alert' },
    step.outcome === 'confirm'
      ? say('ok', 'The command line is logged in.', 'You can close this tab.')
      : say('off', 'The login is denied.', 'The command line got nothing.'),
  ),
  h('button.btn', { onclick: () => advance(async () => ({})) }, 'Enter another code'),
];

function content() {
  if (step.outcome) return result();
  return step.login ? question(step.login) : codeForm();
}

/** @param {Route} route */
export async function load({ query: { code } }) {
  if (code) {
    // A reload must not ask again for a code that is spent.
    history.replaceState(history.state, '', href('cli'));
    // Anybody can send a link, so the code of a command at another address must be typed.
    await advance(async () => {
      const found = await lookUp(code);
      return found.login?.sameAddress ? found : {};
    });
  }
  return () => [
    head('Log in the command line', 'The command halo gets your session, with all your roles.'),
    h('div.stack', { style: 'max-width: 560px' }, content()),
  ];
}
