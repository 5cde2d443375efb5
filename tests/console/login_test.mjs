// Logging in and out.

import { newTab, open } from './browser.mjs';
import { company } from './company.mjs';

export async function ADeepLinkSurvivesTheProvider() {
  const tab = await (await newTab(await company())).go('toggles?q=web');
  await tab.assertAccessible();
  await tab.follow('Log in with your company account');
  await tab.sees('olga', '.who');
  await tab.sees('web-search', 'tbody tr:only-child');
}

export async function AWrongTokenIsRefusedAndTheRightOneOpensTheLink() {
  const tab = await (await newTab(await company())).go('audit');
  tab.expected = /401.*auth\/token/;
  await tab.logIn('wrong');
  await tab.sees('Invalid token.', '[role=alert]');
  await tab.logIn();
  await tab.sees('Chain intact');
}

export async function ALogoutReachesOtherTabsAndBrowsers() {
  const here = await open(company(), 'pat', 'debug');
  const tabs = [here, await here.another('debug'), await open(company(), 'pat', 'debug')];
  await here.press('pat');
  await here.press('Log out everywhere');
  for (const tab of tabs) await tab.sees('Your session has ended.');
}
