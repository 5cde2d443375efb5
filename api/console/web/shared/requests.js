// Reads and describes access requests.

import { send } from '../lib/api.js';
import { loadPaged } from '../ui/paging.js';
import { note, pullRequest, quote, time, timeline } from '../ui/parts.js';

/** @type {Record<string, string>} */
const KINDS = {
  'ring-opt-in': 'Join ring',
  'mcp-server': 'MCP server',
  model: 'Model',
  harness: 'Tool',
};

/** @type {Record<Api['AccessRequest']['status'], Status>} */
export const DECISIONS = {
  pending: ['busy', 'Pending'],
  approved: ['ok', 'Approved'],
  denied: ['off', 'Denied'],
  withdrawn: ['off', 'Withdrawn'],
};

/** @param {{kind: string, item: string}} request */
export const itemName = ({ kind, item }) => `${KINDS[kind] ?? kind} ${item}`;

/** @param {Api['AccessRequest']} request */
export const quorumNote = ({ quorum }) =>
  quorum && note(quorum.met ? 'It has its approvals: ' : 'It needs approvals: ', quorum.summary);

/** @param {Params} filter */
export const loadRequests = (filter) =>
  loadPaged(
    `${filter.status}`,
    async (limit, offset) => {
      const response = await send('GET', 'requests', { ...filter, limit, offset });
      /** @type {Api['AccessRequest'][]} */
      const rows = await response.json();
      const matched = Number(response.headers.get('X-Total-Count'));
      const end = Number(offset ?? 0) + rows.length;
      return { rows, matched, next: end < matched ? String(end) : undefined };
    },
    (row) => row.id,
  );

/** @param {Api['AccessRequest'][]} requests @param {Child} otherwise */
export const requestTimeline = (requests, otherwise) =>
  timeline(
    requests.map((request) => {
      const [state, word] = DECISIONS[request.status];
      return [
        state,
        [
          itemName(request),
          ': ',
          quote(request.justification),
          note(
            word,
            request.decidedBy ? ` by ${request.decidedBy}, ` : ', asked ',
            time(request.decidedAt ?? request.createdAt),
          ),
          quorumNote(request),
          note(quote(request.note)),
          note(pullRequest(request.prURL)),
        ],
      ];
    }),
    otherwise,
  );
