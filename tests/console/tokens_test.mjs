// The page of service tokens. Its server is its own, so the lane's other tests meet nothing of it.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { CLUSTERS } from './company.mjs';
import { Server, bearer } from './server.mjs';
import { picture } from './teams.mjs';

export async function ATokenIsShownOnceAndRevokedWithAReason() {
  const tab = await open(new Server('--memory').start(), null, 'features', {
    permissions: ['clipboard-read', 'clipboard-write'],
  });
  const { server, page } = tab;
  await (await tab.go('tokens')).sees('There is no service token.');
  tab.expected = /400|401/;
  await tab.press('Create token…');
  await tab.fill('Name', 'dns-adapter');
  await page.selectOption('dialog select', 'admin');
  await tab.fill('Lifetime', '5m');
  await tab.fill('Owner', 'network');
  await tab.press('Create the token');
  await tab.sees('from 1h to 90d', 'dialog .err');
  await tab.fill('Lifetime', '3d');
  await tab.press('Create the token');
  await tab.sees('It is not shown again.', 'dialog');
  await tab.loses('Create a service token', 'dialog');
  await tab.assertAccessible();
  for (const leave of [() => tab.keys('Escape'), () => page.evaluate(() => history.back())]) {
    await leave();
    await tab.sees('Have you stored the token?', 'dialog');
    await picture(tab, 'token-leaving');
    await tab.press('Not yet');
    await tab.sees('Copy', 'dialog button:focus');
  }
  await tab.press('Copy');
  await tab.sees('The text is in the clipboard.', '.toast');
  const token = await page.evaluate(() => navigator.clipboard.readText());
  assert.deepEqual(await tab.texts('dialog pre'), [token]);
  assert.deepEqual((await server.call('me', undefined, bearer(token))).roles, ['admin']);
  await tab.answer({}, 'Done');
  await tab.sees(/dns-adapter.*Active.*admin.*network.*just now.*in 3 days/, 'main tr');
  assert.ok(!(await page.content()).includes(token.slice(25)));

  await server.call('service-tokens', { name: 'dashboard', role: 'viewer' });
  await page.mouse.move(0, 0);
  await tab.sees('dashboard');
  await (await tab.go('')).sees(/1 service token expires within two weeks: dns-adapter.*in 3 days/);
  await tab.follow('Open tokens');
  await tab.sees('dns-adapter', 'tbody tr:first-child');
  await tab.go('tokens');
  await tab.press('Revoke…', tab.row('dns-adapter'));
  await tab.press('Revoke the token');
  await tab.sees('Say why', 'dialog');
  await tab.answer({ Reason: 'It leaked.' }, 'Revoke the token');
  await tab.sees(/dns-adapter.*It leaked.*root.*Revoked/, 'main tr');
  await assert.rejects(server.call('me', undefined, bearer(token)), /is revoked/);
  await tab.press('Active 1');
  await tab.loses('dns-adapter');
}

export async function APhoneTellsTwoTokensOfOneNameApart() {
  const server = await new Server('--memory').start();
  const create = () => server.call('service-tokens', { name: 'db', role: 'editor' });
  const [{ token, serviceToken: old }] = [await create(), await create()];
  await server.call(CLUSTERS, { kind: 'Cluster', name: 'prod', spec: {} }, bearer(token));
  const tab = await open(server, null, 'tokens', { viewport: { width: 375, height: 800 } });
  const overhang = await tab.button('Revoke…', tab.row(old.id)).evaluate((button) => {
    const label = document.createRange();
    label.selectNodeContents(button);
    return (
      label.getBoundingClientRect().right - button.closest('table').getBoundingClientRect().right
    );
  });
  assert.ok(overhang <= 0, `The label sticks out by ${overhang} pixels.`);
  await picture(tab, 'tokens-phone');
  await tab.press('Revoke…', tab.row(old.id));
  await tab.sees(old.id, 'dialog');
  await tab.has(`dialog time[datetime="${new Date(old.createdAt).toISOString()}"]`);
  await picture(tab, 'revoke-phone');
  await tab.press('Keep it');
  await (await tab.go('audit')).sees(new RegExp(`^dbtoken ${old.id.slice(0, 6)}$`), 'td');
  await picture(tab, 'audit-phone');
}
