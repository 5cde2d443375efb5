// Each button that opens a pull request or files a request, from its click to the forge.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { governed } from './governed.mjs';
import { as } from './server.mjs';

const DOCUMENTS = 'documents.yaml';

/** Waits for a message that links to the newest of `count` pull requests, and closes it. */
async function seesPullRequest(tab, count, words) {
  const toast = tab.page.locator('.toast', { hasText: words });
  const link = await toast.getByRole('link').getAttribute('href');
  await toast.evaluateAll((all) => all.forEach((one) => one.remove()));
  const pulls = await tab.server.forge.pulls();
  assert.deepEqual([pulls.length, pulls.at(-1)], [count, link]);
}

async function proposeEachStatusTwice(role) {
  const tab = await open(governed(), role, 'experiments');
  const moves = [
    ['smart-next', 'pause', 'paused'],
    ['smart-next', 'end', 'concluded'],
    [/^long-context/, 'start', 'running'],
  ];
  for (const [i, [name, verb, status]] of moves.entries()) {
    await tab.go('experiments');
    await tab.follow(name);
    for (const words of ['is open.', 'already proposes this.']) {
      await tab.press(`Propose ${verb}`);
      await seesPullRequest(tab, i + 1, words);
    }
    assert.ok(tab.server.forge.proposed(`status-${status}`).includes(`+status: ${status}`));
  }
  await tab.server.forge.close(3);
  await tab.press('Propose start');
  await seesPullRequest(tab, 4, 'is open.');
}

export const AnOperatorProposesEachStatusTwice = () => proposeEachStatusTwice('operator');
export const AnAdminProposesEachStatusTwice = () => proposeEachStatusTwice('admin');

export async function AToggleIsProposedTwice() {
  const tab = await open(governed(), 'admin', 'toggles/web-search');
  for (const [Percent, count, words] of [
    ['20', 1, 'is open.'],
    ['20', 1, 'already proposes this.'],
    ['30', 2, 'is open.'],
  ]) {
    await tab.press('Propose a change…');
    await tab.answer({ Percent, Reason: `It ${words}` }, 'Propose the change');
    await seesPullRequest(tab, count, words);
  }
}

export async function EachAccessIsAskedForAndApprovedTwice() {
  const home = await open(governed(), 'mila', 'kiosk');
  const desk = await open(home.server, 'approver', 'approvals');
  const { forge } = home.server;
  await home.sees(/cannot set up a device yourself.*portal file lacks.*Whoever runs the server/);
  await home.assertLooksRight('no-launcher');
  for (const [i, item] of ['Join ring beta', 'MCP server tickets'].entries()) {
    for (const button of ['Ask…', 'Ask again…']) {
      await home.press(button, home.row(item));
      if (button !== 'Ask…') {
        await home.has(`dialog a[href="${(await forge.pulls())[i]}"]`);
        if (i === 0) await home.assertLooksRight('ask-again');
      }
      await home.answer({ Reason: 'I test things.' }, 'Send the request');
      await home.button('Withdraw…', home.row(item)).waitFor();
      await desk.press('Approve', desk.row(item));
      await seesPullRequest(desk, i + 1, 'The request is approved.');
      await desk.sees('No request is pending.');
    }
  }

  const { server } = home;
  const [first] = await server
    .call('requests?q=tickets&status=decided')
    .then((all) => all.slice(-1));
  const wanted = { kind: 'mcp-server', item: 'tickets', justification: 'Me too.' };
  const second = await server.call('requests', wanted, as('noor'));
  forge.merge(`request-${first.id}`);
  await forge.close(2);
  await desk.press('Approve', desk.row('Me too.'));
  await desk.sees(/approved. No pull request was needed: the policy already grants/, '.toast');
  await desk.sees('No request is pending.');
  assert.equal((await forge.pulls()).length, 2);
  assert.ok((await server.call('effects')).effects.every(({ target }) => target !== second.id));
}

export async function ARequestFromTwoTabsIsFiledOnce() {
  const first = await open(governed(), 'mila', 'kiosk');
  const second = await first.another('kiosk');
  second.expected = /409/;
  for (const tab of [first, second]) await tab.press('Ask…', tab.row('Model large'));
  await first.answer({ Reason: 'I test things.' }, 'Send the request');
  await second.fill('Reason', 'I test things.');
  await second.press('Send the request');
  await second.sees('You already have a pending request for this.', 'dialog');
  assert.equal((await first.server.call('requests')).length, 1);
}

export async function EachFailureSaysThatHaloWillTryAgain() {
  const tab = await open(governed(), 'admin', 'experiments/smart-next');
  const { server } = tab;
  const again = 'Halo will try again';
  tab.expected = /502/;
  await server.call(
    'requests',
    { kind: 'ring-opt-in', item: 'beta', justification: 'x' },
    as('mo'),
  );
  server.forge.fail();
  await tab.press('Propose pause');
  await tab.sees(again, '.toast');
  await tab.press('Close', tab.page.locator('.toast'));
  await (await tab.go('approvals')).press('Approve');
  await tab.sees(again, '.toast');
  await (await tab.go('toggles/web-search')).press('Propose a change…');
  await tab.fill('Percent', '20');
  await tab.fill('Reason', 'It is slow.');
  await tab.press('Propose the change');
  await tab.sees(again, 'dialog [role=alert]');
  const { effects } = await server.call('effects');
  assert.deepEqual(
    effects.map(({ state }) => state),
    ['pending', 'pending', 'pending'],
  );
  server.forge.recover();
  await tab.answer({}, 'Propose the change');
  await tab.sees('It waits for a merge.', '.toast');
}

export async function AProposalForAnOutdatedPageOpensNothing() {
  const tab = await open(governed(), 'admin', 'toggles/web-search');
  tab.expected = /412/;
  await tab.press('Propose a change…');
  await tab.fill('Percent', '20');
  await tab.fill('Reason', 'It is slow.');
  await tab.server.edit(DOCUMENTS, 'percent: 100', 'percent: 5');
  await tab.press('Propose the change');
  await tab.sees(/Nothing was done.*another default, expiry or rule/s, 'dialog');
  await tab.press('Close', tab.page.locator('dialog'));

  // The policy changes while the click is on its way.
  await tab.page.route('**/status', async (route) => {
    await tab.server.edit(DOCUMENTS, 'status: running', 'status: concluded');
    await route.continue();
  });
  await (await tab.go('experiments/smart-next')).press('Propose pause');
  await tab.sees('status is now concluded', '.toast');
  assert.deepEqual(await tab.server.forge.pulls(), []);
}

export async function ARefusedToggleProposalCanBeCorrected() {
  const tab = await open(governed(), 'admin', 'toggles/web-search');
  tab.expected = /422/;
  await tab.press('Propose a change…');
  await tab.fill('Reason', 'More people want it.');
  await tab.fill('Rings', 'nowhere');
  await tab.press('Propose the change');
  await tab.sees('nowhere', 'dialog [role=alert]');
  await tab.answer({ Rings: 'stable', Percent: '0', Expires: '2098-02-03' }, 'Propose the change');
  await tab.sees('More people want it.', '.tl');
  for (const line of [/^\+.*stable/m, /^-.*beta/m, /^\+ +percent: 0/m, /^\+.*2098-02-03/m]) {
    assert.match(tab.server.forge.proposed('toggle-web-search'), line);
  }
}

export async function ADeveloperFollowsRequestsToTheirDecisions() {
  const home = await open(governed(), 'mila', 'kiosk');
  const desk = await open(home.server, 'approver', 'approvals?q=mila');
  for (const item of ['Join ring beta', 'Model large']) {
    await home.press('Ask…', home.row(item));
    await home.answer({ Reason: 'I test things.' }, 'Send the request');
  }
  await desk.sees('Model large');
  await desk.press('Approve', desk.row('Join ring beta'));
  await home.sees('Pull request', '.tl a');
  assert.match(home.server.forge.proposed('request'), /^\+.*mila@example.com/m);
  await desk.press('Deny…', desk.row('Model large'));
  await desk.answer({ Reason: 'It costs too much.' }, 'Deny the request');
  await home.sees('It costs too much.');

  const own = { kind: 'model', item: 'large', justification: 'I need it.' };
  await desk.server.call('requests', own, as('Approver'));
  await desk.fill('Filter', 'approver@');
  await desk.sees('Your own request');
  assert.deepEqual(await desk.texts('main .btn'), []);
}
