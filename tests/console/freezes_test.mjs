// The incident freeze, and the approval of a rollout's step.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { MARKUP } from './company.mjs';
import { governed } from './governed.mjs';
import { as } from './server.mjs';

const ROLLOUT = 'rollouts/smart-everyone';
const QUORUM = `governance:
  approvals:
    - {name: two, quorum: 2, groups: [approver, admin], distinctGroups: true, ticket: 'CHG[0-9]+'}
selfService:`;

export async function AnAdminFreezesAndLiftsOnlyTheFreezeThatWasShown() {
  const tab = await open(governed(), 'admin', 'kills');
  const operator = await open(tab.server, 'operator', 'rollouts');
  const incident = async () => (await tab.server.call('freeze')).incident;
  tab.expected = /412/;
  await tab.press('Freeze rollouts…');
  await tab.sees(/Freeze rollouts and experiments\?.*Resources and kinds can still/, 'dialog');
  await tab.assertLooksRight('freeze');
  await tab.answer({ Reason: MARKUP }, 'Freeze rollouts');
  assert.equal((await incident()).by, 'admin@example.com');
  await operator.sees(MARKUP, '.say');
  await operator.sees('and so do changes to resources', '.say');
  assert.deepEqual(await operator.texts('main button'), []);

  await (await tab.go(ROLLOUT)).press('Lift the freeze…');
  await tab.sees(MARKUP, 'dialog');
  await tab.fill('Reason', 'It is over.');
  await tab.server.call('freeze', { frozen: false, reason: 'It is over.' });
  await tab.server.call('freeze', { frozen: true, reason: 'The database is down.' });
  await tab.press('Lift the freeze');
  await tab.sees(/Nothing was done.*by root: The database is down/s, 'dialog');
  await tab.assertLooksRight('lift-outdated');
  assert.equal((await incident()).reason, 'The database is down.');
  await tab.press('Close', tab.page.locator('dialog'));

  await tab.sees('The database is down.', '.say');
  await (await tab.go('experiments/smart-next')).settle();
  assert.deepEqual(await tab.texts('main .btn'), ['Propose pause']);
  await tab.assertLooksRight('freeze-banner');
  await tab.press('Lift it…');
  await tab.answer({ Reason: 'It is back.' }, 'Lift the freeze');
  assert.equal(await incident(), null);
  await tab.sees('Propose end', 'main .btn');
  await operator.loses('Rollouts and experiments are frozen.');
}

export async function AStepGetsItsQuorumOnlyForWhatWasShown() {
  const tab = await open(governed(), 'approver', ROLLOUT);
  const { server } = tab;
  const review = () => server.call(`${ROLLOUT}/approvals`);
  tab.expected = /412|409/;
  assert.deepEqual(await tab.texts('main .btn'), []);
  await server.edit('halos.yaml', 'selfService:', QUORUM);
  await tab.press('Approve the step…');
  await tab.sees(/Approve step half of smart-everyone.*50%/s, 'dialog');
  await tab.assertLooksRight('approve-step');
  await server.edit('documents.yaml', 'percent: 50', 'percent: 90');
  await tab.press('Approve the step');
  await tab.sees(/Nothing was done.*next step was edited/s, 'dialog');
  assert.deepEqual((await review()).approvals, []);
  await tab.press('Close', tab.page.locator('dialog'));

  const admin = await open(server, 'admin', ROLLOUT);
  await tab.sees('90%');
  await tab.settle();
  await tab.press('Approve the step…');
  await tab.answer({}, 'Approve the step');
  await tab.sees('The step needs more.', '.toast');
  await admin.sees('approver@example.com', '.tl');
  await admin.press('Approve the step…');
  await admin.answer({ Ticket: 'CHG7' }, 'Approve the step');
  await tab.sees('ticket CHG7', '.tl');
  await admin.assertLooksRight('approved-step');
  assert.equal((await review()).quorum.met, true);
  await (await admin.go('audit?action=rollout.approve')).sees(/step:? half/, 'tbody');
  await admin.go(ROLLOUT);

  await tab.sees('You have approved it.');
  assert.deepEqual(await tab.texts('main .btn'), []);
  await server.edit('halos.yaml', 'groups: [approver, admin]', 'groups: [approver, sre]');
  await admin.sees('You are in none of the groups that may approve.');
  assert.deepEqual(await admin.texts('main .btn'), ['Freeze rollouts…']);

  await server.call(
    'requests',
    { kind: 'model', item: 'large', justification: 'Why not?', ticket: 'CHG8' },
    as('mila'),
  );
  await (await admin.go('approvals')).sees('You are in none of the groups', '.rows');
  assert.deepEqual(await admin.texts('main .btn'), ['Deny…']);
  await admin.assertLooksRight('no-approver');
}

export async function AGateNeedsOneApprovalWithoutARule() {
  const server = await governed();
  await server.edit('documents.yaml', 'step: quarter', 'step: half');
  const viewer = await open(server, 'viewer', ROLLOUT);
  await viewer.sees('Nobody has approved it yet.');
  assert.deepEqual(await viewer.texts('main .btn'), []);
  const tab = await open(server, 'approver', ROLLOUT);
  await tab.press('Approve the step…');
  await tab.sees('Approve the end of smart-everyone?', 'dialog');
  await tab.answer({}, 'Approve the step');
  await viewer.sees('approver@example.com', '.tl');
  assert.equal((await server.call('audit?verb=rollout.approve')).entries[0].details.step, '(end)');
}
