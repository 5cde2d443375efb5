// Each role opens each page, and finds exactly the buttons that it may press.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { company, pagesOf } from './company.mjs';

const BUTTONS = {
  session: ['Get a command', 'Ask…'],
  read: ['Copy', 'Kinds'],
  operate: ['Kill…', 'Restore…', 'Propose pause', 'Propose end'],
  approve: ['Approve', 'Deny…'],
  audit: ['Copy head', 'Copy signed head', 'Export CSV…'],
  admin: [
    'Propose a change…',
    'Freeze rollouts…',
    'Correct…',
    'Revoke…',
    'End sessions…',
    'Revoke credentials…',
    'Create token…',
    'Create kind…',
    'Create cluster…',
    'Create node pool…',
    'Delete…',
    'Edit…',
    'Pause…',
    'Run again…',
    'Show',
    'Open',
    'Next',
  ],
};

async function visitAll(role, ...granted) {
  const permissions = ['session', ...granted];
  const tab = await open(company(), role, '');
  const pages = pagesOf(tab.server);
  const buttons = [];
  for (const [address, needs, text] of pages) {
    await tab.go(address);
    const refusal = address ? 'This page needs the role' : 'My tools';
    await tab.sees(permissions.includes(needs) ? text : refusal);
    buttons.push(...(await tab.texts('main .btn')));
  }
  // Only the developer has a device of her own to revoke.
  const own = role === 'developer' ? ['Revoke…'] : [];
  const allowed = [...own, ...permissions.flatMap((one) => BUTTONS[one])];
  assert.deepEqual(new Set(buttons), new Set(allowed));
  // The user menu leads to the features. Other pages lead to the directory and the kinds.
  const listed = pages
    .filter(([address, needs]) => permissions.includes(needs) && !address.includes('/'))
    .map(([address]) => address.split('?')[0])
    .filter((path) => !['features', 'directory', 'kinds'].includes(path));
  const menu = await tab.page
    .locator('#nav a')
    .evaluateAll((all) => all.map((a) => a.hash.slice(2)));
  assert.deepEqual(menu.sort(), listed.sort());
  assert.equal(await tab.page.locator('#search').isVisible(), permissions.includes('read'));
}

export const ADeveloperHasOnlyThePersonalPages = () => visitAll('developer');
export const AViewerReads = () => visitAll('viewer', 'read');
export const AnOperatorKills = () => visitAll('operator', 'read', 'operate');
export const AnApproverDecides = () => visitAll('approver', 'read', 'approve');
export const AnAuditorReadsOnlyTheAudit = () => visitAll('auditor', 'audit');
export const AnAdminHasEverything = () =>
  visitAll('admin', 'read', 'operate', 'approve', 'audit', 'admin');
