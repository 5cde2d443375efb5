// The history of an experiment or a toggle, from its audit entries.

import { empty, note, part, pullRequest, quote, time, timeline } from '../ui/parts.js';

/** @param {Api['AuditEntry']} entry @returns {Status} */
function event({ action, actor, time: at, details = {} }) {
  /** @type {Record<string, Status>} */
  const deeds = {
    kill: ['kill', 'killed it'],
    unkill: ['ok', 'restored it'],
    status: ['busy', `proposed the status ${details.status}`],
    propose: ['busy', `proposed ${details.change}`],
  };
  const [state, deed] = deeds[action.split('.')[1]] ?? ['off', action];
  return [
    state,
    [
      actor,
      ' ',
      deed,
      details.reason && [': ', quote(details.reason)],
      note(time(at), details.prUrl && [' · ', pullRequest(details.prUrl)]),
    ],
  ];
}

/** @param {Api['AuditEntry'][]} entries The oldest comes first. */
export const auditHistory = (entries) =>
  part(
    'History',
    null,
    timeline(
      entries.map(event).reverse(),
      empty('Nothing has happened yet.', 'Kills, restores and proposals appear here.'),
    ),
  );
