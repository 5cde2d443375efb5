// What somebody has typed into a dialog is never lost or dropped without a word.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { company } from './company.mjs';
import { Server, session } from './server.mjs';

const TEXT = 'It took me long to write this.';
const QUESTION = 'Discard what you typed?';

async function keepEditing(tab) {
  await tab.sees(QUESTION, 'dialog[open]');
  await tab.press('Keep editing');
  assert.equal(await tab.page.getByLabel('Reason').inputValue(), TEXT);
}

/** The cookie goes as it does when it expires, and the user notices by confirming. */
async function expireAndConfirm(tab) {
  tab.expected = /401/;
  await tab.fill('Reason', TEXT);
  await tab.page.context().clearCookies();
  // A live update may have noticed first, and then the dialog is gone already.
  await tab.page.evaluate(() => document.querySelector('dialog .go')?.click());
  await tab.sees('What you typed is kept');
  await tab.loses('', 'dialog');
}

export async function EscapeBackAndAReloadAskFirst() {
  const tab = await open(new Server('--memory').start(), null, 'kiosk');
  await tab.go('kills');
  await tab.press('Kill by name…');
  await tab.keys('Escape');
  await tab.loses('', 'dialog');

  await tab.press('Kill by name…');
  await tab.fill('Reason', TEXT);
  await tab.keys('Escape');
  await tab.sees(QUESTION, 'dialog');
  await tab.assertLooksRight('draft');
  await tab.keys('Escape', 'Escape', 'Escape');
  await keepEditing(tab);

  const asked = tab.page.waitForEvent('dialog');
  await tab.page.evaluate(() => void setTimeout(() => location.reload()));
  assert.equal((await asked).type(), 'beforeunload');
  await (await asked).dismiss();

  await tab.page.evaluate(() => history.back());
  await keepEditing(tab);
  assert.match(tab.page.url(), /#\/kills$/);
  await tab.page.evaluate(() => history.back());
  await tab.press('Discard');
  await tab.sees('My tools', 'h1');
  await tab.loses('', 'dialog');
}

export async function ADialogReturnsAfterALoginWithTheToken() {
  const tab = await open(new Server('--memory').start(), null, 'kills');
  await tab.press('Kill by name…');
  await tab.fill('Name', 'checkout');
  await expireAndConfirm(tab);
  await tab.logIn();
  await tab.answer({}, 'Kill it');
  await tab.sees(TEXT);
  await tab.server.call('toggles/later/kill', { reason: 'The page is live again.' });
  await tab.sees('The page is live again.');
}

export async function ADialogReturnsAfterALoginAtTheProviderButOnlyToItsAuthor() {
  const tab = await open(company(), 'olga', 'kiosk');
  const context = tab.page.context();
  await tab.press('Ask…', tab.row('Model large'));
  await expireAndConfirm(tab);
  await tab.follow('Log in with your company account');
  await tab.has('dialog[open]');
  assert.equal(await tab.page.getByLabel('Reason').inputValue(), TEXT);

  await Promise.all(context.pages().map((page) => page !== tab.page && page.close()));
  await expireAndConfirm(tab);
  await context.addCookies([{ name: 'halo_session', value: session('otto'), url: tab.server.url }]);
  await tab.another('kiosk');
  await tab.sees('otto', '.who');
  assert.deepEqual(await tab.texts('dialog'), []);
}

export async function AProposalDropsNoChangeOfItsForm() {
  const tab = await open(company(), 'admin', 'toggles/web-search');
  await tab.press('Propose a change…');
  await tab.fill('Reason', 'It is here to stay.');
  await tab.fill('Percent', '');
  await tab.press('Propose the change');
  await tab.has('[name=percent]:focus:invalid');
  await tab.fill('Percent', '50');
  await tab.fill('Expires', '');
  await tab.press('Propose the change');
  await tab.sees('cannot remove the expiry date', 'dialog [role=alert]');
  assert.ok(!tab.requests.some((path) => path.endsWith('/propose')));
}
