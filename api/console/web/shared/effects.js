// The pull requests and notifications that Halo sends, with their state.

import { href } from '../lib/address.js';
import { count, sentence } from '../lib/format.js';
import { link, named, note, part, pullRequest, status, time } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @type {Record<string, string>} */
const PAGES = { experiment: 'experiments', rollout: 'rollouts', toggle: 'toggles' };
const MOST_ON_A_DETAIL = 10;

/** Links to the pull request of a proposal. @param {Api['OpenedPullRequest']} answer */
export const openedText = ({ prURL, alreadyOpen }) => [
  pullRequest(prURL),
  alreadyOpen ? ' already proposes this.' : ' is open.',
];

/** @param {Pick<Api['Effect'], 'kind'>} effect */
const nounOf = ({ kind }) => kind.split('.')[0];

/** Gives `rollout NAME`, for example. @param {Pick<Api['Effect'], 'kind' | 'target'>} effect */
export const subjectOf = (effect) => `${nounOf(effect)} ${effect.target}`;

/** @param {Api['Effect']} effect */
function what({ channel, url, verdict }) {
  const name = channel ? `${channel === 'slack' ? 'Slack' : 'Webhook'} message` : 'Pull request';
  return [pullRequest(url) || name, note(verdict?.replace('_', ' ') ?? 'requested by a user')];
}

/** @param {Api['Effect']} effect */
function outcome({ state, attempts, lastError, url }) {
  if (state === 'done') return [status('ok', 'Done'), url && note('Halo has opened it')];
  const tries = count(attempts, 'attempt');
  /** @type {Status} */
  const open = lastError ? ['warn', `Retrying after ${tries}`] : ['busy', 'Pending'];
  return [
    state === 'pending' ? status(...open) : status('bad', `Failed after ${tries}`),
    lastError && note(sentence(lastError)),
  ];
}

/** @param {Api['Effect']} effect */
function subject(effect) {
  if (nounOf(effect) === 'budget') return [effect.target, note('budget')];
  const page = PAGES[nounOf(effect)];
  return [page ? named(page, effect.target) : 'An access request', page && note(nounOf(effect))];
}

/** @param {Api['Effect'][]} effects */
export const effectTable = (effects, showsSubject = true) =>
  table(
    effects,
    [
      { title: 'Type', cell: what },
      showsSubject && { title: 'Subject', cell: subject },
      { title: 'State', cell: outcome },
      { title: 'Created', look: 'wide word', cell: (effect) => time(effect.createdAt) },
    ],
    { keyOf: (effect) => effect.id },
  );

/** @param {Api['Effect'][]} all @param {'experiment' | 'rollout'} noun @param {string} name */
export function effectsPart(all, noun, name) {
  const own = all.filter((effect) => nounOf(effect) === noun && effect.target === name);
  return (
    own.length > 0 &&
    part(
      'Pull requests and messages',
      own.length > MOST_ON_A_DETAIL &&
        link(href('effects', '', { subject: subjectOf(own[0]) }), `all ${own.length}`),
      effectTable(own.slice(0, MOST_ON_A_DETAIL), false),
    )
  );
}
