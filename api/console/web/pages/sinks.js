// Audit export: how far each sink has come, and the newest signed head.

import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, number, sentence } from '../lib/format.js';
import { copyButton } from '../ui/buttons.js';
import { meter } from '../ui/charts.js';
import { empty, facts, head, note, part, rows, say, status, time } from '../ui/parts.js';

export const lists = ['audit', 'audit/sinks'];

/** @param {number} n */
const entries = (n) => count(n, 'entry', 'entries');

/** @param {Api['AuditSink']} sink */
function health({ lag, lastError, failingSince }) {
  if (!lastError)
    return lag ? status('busy', `${entries(lag)} behind`) : status('ok', 'Up to date');
  return [
    status('bad', `Failing, ${entries(lag)} behind`),
    note(sentence(lastError)),
    failingSince && note('First failure: ', time(failingSince)),
  ];
}

/** @param {Api['AuditSink']} sink @param {number} total */
const row = (sink, total) =>
  h(
    'li',
    { key: sink.name },
    h('div', h('b', sink.name), note(`${sink.type}, ${sink.format}`)),
    h('div', health(sink), note('Last delivery: ', time(sink.lastSuccess))),
    meter(
      'Delivered',
      `${number(sink.cursor.seq)} of ${number(total)}`,
      total && sink.cursor.seq / total,
      sink.lastError ? 'bad' : undefined,
    ),
  );

/** @param {Api['AuditSinkList']} answer */
const signature = ({ signing, signedHead, total }) => [
  !signing &&
    empty(
      'This server signs no heads.',
      'Start it with ',
      h('code', '--audit-signing-key-file'),
      '.',
    ),
  signedHead
    ? facts({
        Signed: time(signedHead.time),
        Entry: `${number(signedHead.seq)} of ${number(total)}`,
        Hash: h('code', signedHead.head),
        'Log id': h('code', signedHead.log),
        Key: [h('code', signedHead.keyId), ` (${signedHead.alg})`],
        Signature: h('code', signedHead.sig),
      })
    : signing && empty('No head is signed yet.', 'It appears here with the first checkpoint.'),
];

export async function load() {
  const answer = await get('audit/sinks');
  const { sinks, total, signedHead } = answer;
  const failing = sinks.filter((sink) => sink.lastError).length;
  return () => [
    head(
      'Audit export',
      'A sink is a system that receives every entry of the audit log, in order and at least once.',
      signedHead && copyButton(signedHead.head, 'Copy signed head'),
    ),
    failing > 0 &&
      say(
        'bad',
        `${count(failing, 'sink is', 'sinks are')} failing.`,
        'The server keeps trying and skips no entry.',
      ),
    part(
      'Sinks',
      null,
      rows(
        '2fr 4fr 3fr',
        sinks.map((sink) => row(sink, total)),
        empty(
          'No sink is configured.',
          'Name a webhook, Splunk or syslog receiver in ',
          h('code', '--audit-config'),
          '.',
        ),
      ),
    ),
    part(
      'Newest signed head',
      'it proves that the log up to that entry is unchanged',
      signature(answer),
    ),
  ];
}
