// Access requests: those that wait for a decision, and those that have one.

import { UNVERSIONED, get, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { count, lastLine, number, people } from '../lib/format.js';
import { state } from '../lib/state.js';
import { isMe, whyNotApprove } from '../shared/approvers.js';
import { notSetUp } from '../shared/features.js';
import { DECISIONS, itemName, loadRequests, quorumNote } from '../shared/requests.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { filters, noMatch, textFilter } from '../ui/filters.js';
import { paged } from '../ui/paging.js';
import {
  empty,
  head,
  icon,
  named,
  note,
  part,
  pullRequest,
  quote,
  rows,
  soft,
  status,
  time,
} from '../ui/parts.js';
import { table } from '../ui/table.js';
import { toast } from '../ui/toast.js';

export const lists = ['requests', 'effects'];

/** @param {Api['AccessRequest']} request @param {Api['Reach']} reach */
function consequence({ kind, ring = '' }, reach) {
  if (kind === 'ring-opt-in') return `It moves only this user${ring && `, who is in ${ring}`}.`;
  const all = reach.rings[ring];
  return kind === 'mcp-server' && all
    ? status('warn', `Everyone on profile ${all.profile} gets it: ${people(all.mcpPeople)}.`)
    : 'Someone must add it to the policy by hand.';
}

/** @param {Api['AccessRequest']} request */
async function approve({ id }) {
  const done = await post('requests/{id}/approve', { id, seen: UNVERSIONED });
  if (done.status === 'pending') {
    toast('Your approval is recorded. The request waits for more.');
    return;
  }
  toast([
    'The request is approved. ',
    done.prURL ? [pullRequest(done.prURL), ' waits for a merge.'] : lastLine(done.note),
  ]);
}

/** @param {Api['AccessRequest']} request */
const askDeny = (request) =>
  ask({
    title: `Deny “${itemName(request)}”?`,
    effects: [['off', `Nothing changes for ${request.user}, who can ask again.`]],
    reason: 'The requester sees this',
    cancel: 'Keep it pending',
    confirm: 'Deny the request',
    async run({ reason }) {
      await post('requests/{id}/deny', { id: request.id, seen: UNVERSIONED }, { note: reason });
      toast('The request is denied.');
    },
  });

/**
 * @param {Api['AccessRequest']} request
 * @param {Api['Reach']} reach
 * @param {Api['Effect']} [effect]
 */
function waitingRow(request, reach, effect) {
  const of = `${itemName(request)} for ${request.user}`;
  // With all its approvals, a request waits only for its pull request, which approving retries.
  const whyNot = whyNotApprove(request, Boolean(request.quorum?.met));
  return h(
    'li',
    { key: request.id },
    icon('busy'),
    h(
      'div',
      h('b', itemName(request)),
      note(named('users', request.user), ', ', time(request.createdAt)),
    ),
    h(
      'p',
      quote(request.justification),
      note(consequence(request, reach)),
      quorumNote(request),
      effect?.lastError &&
        note(
          status(
            'bad',
            `Its pull request failed after ${count(effect.attempts, 'attempt')}. `,
            effect.state === 'pending' && 'Halo tries again. ',
            quote(effect.lastError),
          ),
        ),
    ),
    h(
      'div.acts',
      isMe(request.user)
        ? soft('Your own request')
        : [
            action('Deny…', () => askDeny(request), { of }),
            whyNot ? soft(whyNot) : action('Approve', () => approve(request), { look: 'busy', of }),
          ],
    ),
  );
}

/** @type {Column<Api['AccessRequest']>[]} */
const DECIDED = [
  {
    title: 'Request',
    cell: (row) => [itemName(row), h('span.thin', note(row.user)), note(quote(row.justification))],
  },
  { title: 'User', look: 'wide quiet cut', cell: (row) => named('users', row.user) },
  { title: 'Decision', look: 'word', cell: (row) => status(...DECISIONS[row.status]) },
  { title: 'By', look: 'wide cut', cell: (row) => row.decidedBy },
  { title: 'When', look: 'wide', cell: (row) => time(row.decidedAt) },
  {
    title: 'Outcome',
    look: 'state',
    cell: (row) => [pullRequest(row.prURL), ' ', quote(row.note)],
  },
];

/** @param {Route} route */
export async function load({ query: { q } }) {
  const [waiting, decided, reach, { effects }] = await Promise.all([
    loadRequests({ status: 'pending', q }),
    loadRequests({ status: 'decided', q }),
    get('reach'),
    get('effects'),
  ]);
  const newest = new Map(effects.toReversed().map((effect) => [effect.target, effect]));
  return () => [
    head(
      'Access requests',
      state.me.features.proposals
        ? 'Approving opens a pull request in the policy. Nothing changes until someone merges it.'
        : 'Someone must edit the policy after each approval. ' +
            'Set policyRepoDir in the portal file to get pull requests instead.',
    ),
    notSetUp('requests'),
    filters(textFilter('q', 'Filter by user, item or reason')),
    part(
      'Pending',
      number(waiting.matched ?? 0),
      paged(
        waiting,
        rows(
          '12px 3fr 7fr 168px',
          waiting.rows.map((request) => waitingRow(request, reach, newest.get(request.id))),
          q
            ? noMatch('request')
            : empty('No request is pending.', 'Users ask for access under My tools.'),
        ),
      ),
    ),
    decided.rows.length > 0 &&
      part(
        'Decided',
        number(decided.matched ?? 0),
        paged(decided, table(decided.rows, DECIDED, { keyOf: decided.keyOf })),
      ),
  ];
}
