// Says whose approval would count. The server decides; these rules only keep the pages from
// offering what it would refuse.

import { state } from '../lib/state.js';

/** The server compares ids in this form, which keeps lookalikes apart. @param {string} id */
const canonical = (id) =>
  id
    .trim()
    .replace(/./gu, (letter) =>
      letter.toLowerCase().toUpperCase() === letter ? letter.toLowerCase() : letter,
    );

/** @param {string} id */
export const isMe = (id) => canonical(id) === canonical(state.me.id);

/**
 * Returns why the user's approval would add nothing, or nothing if it would count.
 * @param {{approvals?: Api['Approval'][], quorum?: Api['Quorum']}} review
 * @param {boolean} mayRepeat Whether a second approval of hers can still change something.
 */
export function whyNotApprove({ approvals = [], quorum }, mayRepeat) {
  const needed = quorum?.rules.flatMap(({ groups }) => groups) ?? [];
  const held = state.me.groups.filter((group) => needed.includes(group));
  if (quorum && !held.length) return 'You are in none of the groups that may approve.';
  const own = approvals.find(({ by }) => isMe(by));
  const counts =
    own &&
    held.every((group) => own.groups.includes(group)) &&
    !quorum?.ignored?.some((why) => why.startsWith(`${own.by}: `));
  return counts && !mayRepeat ? 'You have approved it.' : undefined;
}
