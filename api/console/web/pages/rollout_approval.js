// The approvals of a rollout's next step, and the dialog that adds one.

import { get, post } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { sentence } from '../lib/format.js';
import { may } from '../lib/state.js';
import { whyNotApprove } from '../shared/approvers.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { empty, field, note, part, time, timeline } from '../ui/parts.js';
import { toast } from '../ui/toast.js';

/**
 * Read this before the rollout, so that its key is never newer than the step that the page shows.
 * A rollout with an error has no answer.
 * @param {string} name
 */
export const loadApprovals = (name) =>
  get('rollouts/{name}/approvals', { name }).catch(() => undefined);

/** @param {Rollout} view @param {Api['RolloutApprovals'] | undefined} review */
export function needsApproval({ rollout, timeline: plan }, review) {
  const live = plan.steps.find((step) => step.live);
  return (
    !['completed', 'aborted'].includes(plan.status) &&
    Boolean(review?.quorum ?? (live && rollout.steps[live.index].gates.approval))
  );
}

/** @param {Rollout} view @param {Api['RolloutApprovals']} review */
function askApproval({ timeline: plan }, { rollout, step, key, target, quorum, freeze }) {
  const next = plan.steps[plan.steps.findIndex(({ name }) => name === step) + 1];
  const pattern = quorum?.rules.find((rule) => rule.ticket)?.ticket;
  ask({
    title: next ? `Approve step ${next.name} of ${rollout}?` : `Approve the end of ${rollout}?`,
    effects: [
      ['warn', sentence(next ? `${plan.change}: ${next.exposure}` : plan.change)],
      ['warn', `It reaches these rings: ${target.rings?.join(', ')}.`],
      quorum && ['busy', sentence(quorum.summary)],
      freeze.frozen && ['busy', 'The step waits until the freeze has ended.'],
      ['ok', 'Nothing changes until someone merges the pull request of the step.'],
    ],
    fields: () =>
      pattern &&
      field(
        'Ticket',
        h('input', { name: 'ticket', maxlength: 64, autocomplete: 'off' }),
        'One of the approvers must give it',
      ),
    cancel: 'Cancel',
    confirm: 'Approve the step',
    async run({ ticket }) {
      const seen = `"${key}"`;
      const now = await post('rollouts/{name}/approve', { name: rollout, seen }, { key, ticket });
      toast(
        `Your approval is recorded.${now.quorum?.met === false ? ' The step needs more.' : ''}`,
      );
    },
  });
}

/** An approver can add a missing ticket later. @param {Api['RolloutApprovals']} review */
const whyNot = (review) =>
  whyNotApprove(review, Boolean(review.quorum?.rules.some(({ ticketOK }) => !ticketOK)));

/** @param {Api['RolloutApprovals']} review */
export const mayApprove = (review) => may('approve') && !whyNot(review);

/** @param {Rollout} view @param {Api['RolloutApprovals'] | undefined} review */
export const approveButton = (view, review) =>
  review &&
  mayApprove(review) &&
  action('Approve the step…', () => askApproval(view, review), { of: review.rollout });

/** @param {Api['RolloutApprovals'] | undefined} review */
export const approvalsPart = (review) =>
  review &&
  part(
    'Approvals of the next step',
    may('approve') && whyNot(review),
    h(
      'div.stack',
      review.quorum && h('p', sentence(review.quorum.summary)),
      timeline(
        review.approvals.map(({ by, at, ticket }) => [
          'ok',
          [h('bdi', by), note(time(at), ticket && `, ticket ${ticket}`)],
        ]),
        empty('Nobody has approved it yet.'),
      ),
    ),
  );
