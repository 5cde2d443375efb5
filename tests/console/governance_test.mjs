// Budgets, the directory and audit export, from empty to full and while they change.

import assert from 'node:assert/strict';

import { open } from './browser.mjs';
import { company } from './company.mjs';
import { Server } from './server.mjs';

export async function SpendAppearsWithoutAReload() {
  const tab = await open(company(), 'viewer', 'budgets');
  await tab.has('[aria-label="Spend: $8,310 of $10,000"] .warn');
  await tab.sees('Highest: alice@example.com');
  await tab.follow('daily');
  await tab.press('Near the limit 1');
  await tab.loses('alice@example.com');
  await tab.sees('$42.50 of $50');
  await tab.go('budgets/daily?q=zoe');
  await tab.sees('No user matches.');
  await tab.server.spend({ subject: 'zoe@example.com', tokens: 2_000_000 });
  await tab.sees('100% used, calls are refused');
  await (await tab.go('budgets/company')).sees(/Top spenders.*alice@example.com\$52.*bob@/);
  await tab.sees(/kind Gateway.*name: company\s+limitUSD: 10000/s);
  assert.deepEqual(await tab.texts('main .btn'), []);

  const admin = await open(tab.server, 'admin', 'budgets/company');
  await admin.assertLooksRight('budget');
  await (await admin.go('budgets/daily?q=zoe')).press('Correct…');
  await admin.fill('Reason', 'The gateway counted twice.');
  await admin.press('Correct the counter');
  await admin.sees('Give the right amount', '#mistake');
  await admin.assertLooksRight('budget-correction');
  await admin.answer({ Tokens: '0' }, 'Correct the counter');
  await admin.loses('100% used');
  const [{ details }] = (await tab.server.call('audit?action=budget.correct')).entries;
  assert.deepEqual(
    [details.key, details.previousTokens, details.spentTokens],
    ['user:zoe@example.com', '2000000', '0'],
  );
  await (await tab.go('budgets/gone')).sees('The policy has no such budget.');
}

export async function TheDirectoryIsPagedAndLive() {
  const server = new Server('--data-dir=data', '--scim-token-sha256-file=scim');
  const tab = await open(server.start(), undefined, 'directory');
  await tab.sees('The identity provider has sent no users.');
  const users = await Promise.all(
    Array.from({ length: 60 }, (_, i) => server.provision(`u${i + 10}`, { active: i > 0 })),
  );
  await tab.sees(' of 60 shown');
  await tab.press('Show more');
  await tab.sees('u69@example.com');
  await server.group('R&D / tools', users.slice(0, 3));
  await tab.follow('Groups 1');
  await tab.follow('R&D / tools');
  await tab.sees('It has 3 members.');
  await tab.page.getByLabel('state').selectOption('Inactive');
  await tab.loses('u11@example.com');
  assert.deepEqual(await tab.texts('tbody th'), ['u10@example.com']);
  await tab.fill('Filter by name', 'nobody');
  await tab.follow('Clear the filter');
  await tab.follow('u11@example.com');
  await tab.sees(users[1].id);
  await tab.sees('It has 3 members.');
  await tab.follow('R&D / tools');
  await tab.loses(users[1].id);
  await tab.sees('It has 3 members.');
}

export async function ASinkFailsAndRecoversOnAnOpenPage() {
  const tab = await open(company(), 'auditor', 'sinks');
  await tab.sees('Up to date');
  await tab.sees('Signature');
  tab.server.sinkStatus = 500;
  await tab.server.call('users/zoe@example.com/revoke-sessions', {});
  await tab.sees('1 sink is failing.');
  await tab.sees('500', '.rows small');
  tab.server.sinkStatus = 200;
  await tab.sees('Up to date');
  await (await tab.go('audit?action=audit.checkpoint')).sees('It signs the head');
}

export async function WhatIsOffNamesItsFlag() {
  const tab = await open(new Server('--data-dir=data').start(), undefined, 'directory');
  await tab.sees('SCIM is off. Start the server with --scim-token-sha256-file');
  await (await tab.go('sinks')).sees('--audit-config');
  await tab.sees('This server signs no heads.');
}
