// Ending the sessions of a user.

import { newTab, open } from './browser.mjs';
import { company } from './company.mjs';

export async function OnlyAUserWhomHaloKnowsIsSaidToBeLoggedOut() {
  const tab = await open(company(), 'admin', 'users/nobdoy@example.com');
  // The record of the first attempt does not make the id known.
  for (let i = 0; i < 2; i++) {
    await tab.press('End sessions…');
    await tab.press('End all sessions');
    await tab.sees('Halo knows no user nobdoy@example.com.', 'dialog [role=alert]');
    await tab.press('Keep them');
  }

  // Halo knows Olga only from her login, which still counts after its session has ended.
  const olga = await (await newTab(tab.server)).go('toggles');
  await olga.follow('Log in with your company account');
  await olga.sees('olga', '.who');
  await olga.settle();
  await tab.go('users/Olga@example.com');
  for (let i = 0; i < 2; i++) {
    await tab.press('End sessions…');
    await tab.answer({}, 'End all sessions');
  }
  await tab.sees('Olga@example.com is logged out.', '.toast');
  await olga.sees('Your session has ended.');
}
