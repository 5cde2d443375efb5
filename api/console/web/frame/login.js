// The login card. Both ways to log in lead back to the address that was asked for.

import { ROOT } from '../lib/address.js';
import { UNVERSIONED, post } from '../lib/api.js';
import { h, valuesOf } from '../lib/dom.js';
import { unsavedDraft } from '../lib/drafts.js';
import { paint, signal, stored } from '../lib/state.js';
import { empty, field, mistake } from '../ui/parts.js';
import { brand, explain } from '../ui/states.js';

/** @param {Api['LoginMethods']} methods @param {boolean} hasEnded @returns {View} */
export function loginCard({ oidc, token }, hasEnded) {
  /** @type {Child} */
  let failure;
  /** @param {SubmitEvent} event */
  const onsubmit = (event) => {
    event.preventDefault();
    post('/auth/token', { seen: UNVERSIONED }, valuesOf(event.target)).then(
      () => (unsavedDraft() ? signal('login') : location.reload()),
      (error) => {
        failure = explain(error);
        paint();
      },
    );
  };
  // The provider's pages would replace this one, and the draft with it.
  const target = unsavedDraft() && '_blank';
  const onclick = () => stored('sessionStorage', 'address', location.hash);
  return () =>
    h(
      'main.card.stack',
      brand(),
      h('h1', { tabindex: -1 }, 'Log in'),
      hasEnded && h('p.soft', 'Your session has ended. Log in to return to your page.'),
      target && h('p.soft', 'What you typed is kept for as long as this tab stays open.'),
      oidc &&
        h(
          'a.btn.go',
          { href: `${ROOT}/auth/login`, target, onclick },
          'Log in with your company account',
        ),
      token &&
        h(
          'form.stack',
          { onsubmit },
          field(
            'Admin token',
            h('input', {
              name: 'token',
              type: 'password',
              autocomplete: 'one-time-code',
              required: true,
              autofocus: !oidc,
              'aria-invalid': Boolean(failure),
            }),
          ),
          mistake(failure),
          h(oidc ? 'button.btn' : 'button.btn.go', 'Log in with the token'),
          h('p', h('small', 'It is the part after the colon in the server’s --admin-token-file.')),
        ),
      !oidc &&
        !token &&
        empty(
          'This server has no way to log in.',
          'Start it with ',
          h('code', '--admin-token-file'),
          ', or name an identity provider in the policy.',
        ),
    );
}
