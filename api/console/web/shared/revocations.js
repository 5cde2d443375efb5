// Lists and makes revocations of the credentials that Halo signs.

import { UNVERSIONED, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { date } from '../lib/format.js';
import { ask } from '../ui/dialog.js';
import { empty, field, icon, note, quote, rows, time } from '../ui/parts.js';
import { toast } from '../ui/toast.js';

/** @param {Api['Revocation']} one */
export const revocationKey = (one) => `${one.jti} ${one.subject}`;

/** @param {Api['Revocation'][]} revocations */
export const revocationRows = (revocations) =>
  rows(
    '12px 1fr 2fr auto',
    revocations.map((one) =>
      h(
        'li',
        { key: revocationKey(one) },
        icon('kill'),
        h(
          'div',
          h('b', one.jti ?? one.subject),
          note(one.jti ? 'One credential' : 'All credentials'),
        ),
        h('p', quote(one.reason), note(one.by, ', ', time(one.at))),
        h('small', 'Listed until ', time(one.expires, date)),
      ),
    ),
    empty(
      'No credential is revoked.',
      'A revocation stays here until all that it covers has expired.',
    ),
  );

/** @param {Record<string, string>} values */
const targetFields = ({ selector }) => [
  field(
    'Revoke',
    h(
      'select',
      { name: 'selector' },
      h('option', { value: 'subject' }, 'All credentials of a subject'),
      h('option', { value: 'jti' }, 'One credential'),
    ),
  ),
  field(
    selector === 'jti' ? 'Credential id' : 'Subject',
    h('input', { name: 'target', required: true, autofocus: true }),
    selector === 'jti' ? 'Its jti claim' : 'A person, agent:NAME or workload:SUBJECT',
  ),
];

/** Without a user, the dialog asks what to revoke. @param {string} [user] */
export const askRevocation = (user) =>
  ask({
    title: user ? `Revoke the credentials of ${user}?` : 'Revoke credentials?',
    effects: [
      ['kill', 'They stop working, with all that was delegated from them. A person is logged out.'],
      ['busy', 'Halo refuses them at once, and gateways within 30 seconds.'],
      ['warn', 'This cannot be undone.'],
    ],
    fields: user ? undefined : targetFields,
    reason: 'Administrators and auditors see this',
    typed: user,
    cancel: 'Keep them',
    confirm: 'Revoke the credentials',
    danger: true,
    async run({ selector = 'subject', target = user, reason }) {
      await post('revocations', { seen: UNVERSIONED }, { [selector]: target, reason });
      toast(`The revocation of ${target} is in force.`);
    },
  });
