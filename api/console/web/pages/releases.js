// Releases: each ring's pointer, its channels, and how many devices run it.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, number, sentence, sum } from '../lib/format.js';
import { byCount, convergence, releaseState } from '../shared/releases.js';
import {
  digest,
  empty,
  head,
  icon,
  link,
  note,
  part,
  rows,
  say,
  status,
  time,
} from '../ui/parts.js';
import { table } from '../ui/table.js';

export const lists = ['releases', 'fleet'];

/** @param {Api['RingRelease']} release */
function ringRow(release) {
  const {
    ring,
    published,
    error,
    convergence: { total, onDigest, digests },
  } = release;
  const [state, word, problem] = releaseState(release);
  const others = byCount(digests).filter(([hash]) => hash !== release.digest);
  const rest = sum(others.splice(3).map(([, devices]) => devices));
  return h(
    'li',
    { key: ring },
    icon(state),
    h('div', h('b', link(href('fleet', '', { ring }), ring)), note(word)),
    h(
      'div',
      published && [
        digest(release.digest),
        ', published ',
        time(release.issuedAt),
        note(
          `The signature ${release.expired ? 'expired' : 'expires'} `,
          time(release.expiresAt),
          ` (sequence number ${release.seq})`,
        ),
      ],
      problem && h('p', `The release ${problem}`),
      error && note(sentence(error)),
    ),
    h(
      'div',
      h(
        'small',
        published
          ? `${number(onDigest)} of ${count(total, 'device')} up to date`
          : count(total, 'device'),
        release.driftHosts > 0 && `, ${number(release.driftHosts)} with drift`,
      ),
      convergence(release),
      others.map(([hash, devices]) => note(`${number(devices)} on `, digest(hash) || 'none')),
      rest > 0 && note(`${number(rest)} on other releases`),
    ),
  );
}

/** @param {Api['ChannelRelease']} channel */
function channelStatus(channel) {
  const [state, word] = releaseState(channel);
  return [status(state, word), note(channel.error)];
}

export async function load() {
  const { rings, registry, stale } = await get('releases');
  return () => [
    head(
      'Releases',
      registry && [
        'Each ring’s current release is signed and published in ',
        h('code', registry),
        '.',
      ],
    ),
    !registry &&
      say(
        'none',
        'No registry is configured.',
        'Set registry and pubKeyFile in the portal file to see each ring’s release.',
      ),
    stale && say('warn', 'The registry could not be read.', 'Some rows show an earlier result.'),
    part(
      'Rings',
      null,
      rows('12px 2fr 4fr 4fr', rings.map(ringRow), empty('The policy has no rings.')),
    ),
    part(
      'Channels',
      'the releases of experiment variants',
      table(
        rings.flatMap((ring) => ring.channels),
        [
          { title: 'Channel', cell: (row) => row.channel },
          { title: 'State', look: 'state', cell: channelStatus },
          { title: 'Release', look: 'wide', cell: (row) => digest(row.digest) },
          { title: 'Expires', look: 'wide', cell: (row) => row.expiresAt && time(row.expiresAt) },
          { title: 'Devices', look: 'num', cell: (row) => number(row.devices) },
        ],
        { otherwise: empty('No release has channels.', 'Each variant in a release gets one.') },
      ),
    ),
  ];
}
