// Each button that writes acts once, on the row and the version that the user saw.

import assert from 'node:assert/strict';
import { readFileSync, readdirSync, renameSync, writeFileSync } from 'node:fs';

import { open } from './browser.mjs';
import { company } from './company.mjs';
import { Server, lane } from './server.mjs';
import { BUTTONS, READING_ACTIONS, WRITING_CALLS } from './writes.mjs';

const WEB = new URL('../../api/console/web/', import.meta.url);

function countIn(pattern) {
  const files = readdirSync(WEB, { recursive: true }).filter((file) => file.endsWith('.js'));
  const counts = files.map((file) => [
    file,
    readFileSync(new URL(file, WEB), 'utf8').match(pattern)?.length,
  ]);
  return Object.fromEntries(counts.filter(([, count]) => count));
}

export async function TheTableKnowsEveryButtonThatWrites() {
  const advice = 'Add the new button to tests/console/writes.mjs.';
  for (const [file, count] of Object.entries(countIn(/(?<!function )\baction\(/g))) {
    const known = (BUTTONS[file]?.length ?? 0) + (READING_ACTIONS[file] ?? 0);
    assert.ok(count <= known, `${file}: ${advice}`);
    const source = readFileSync(new URL(file, WEB), 'utf8');
    for (const [, label] of BUTTONS[file] ? source.matchAll(/\baction\(\s*'(.*?)'/g) : []) {
      assert.ok(
        BUTTONS[file].some((one) => one.label === label),
        `${file}, ${label}: ${advice}`,
      );
    }
  }
  const calls = countIn(/(?<!function )\b(post\(|fetch\(|send\((?!\s*'GET'))/g);
  assert.deepEqual(calls, WRITING_CALLS);
  for (const { label, meanwhile, because } of Object.values(BUTTONS).flat()) {
    assert.ok(meanwhile || because, `${label} needs meanwhile or because.`);
  }
}
TheTableKnowsEveryButtonThatWrites.needsNoBrowser = true;

const isWrite = (request) =>
  request.method() !== 'GET' && !/dryRun=|\/lookup$|\/auth\//.test(request.url());

/** These tests change too much to share their lane's company. */
async function ownCompany() {
  const server = await lane.run({ ...lane.getStore(), company: undefined }, company);
  const path = `${server.folder}/policy/documents.yaml`;
  const original = readFileSync(path, 'utf8');
  const served = async () =>
    JSON.stringify(
      await Promise.all(['experiments', 'rollouts', 'toggles'].map((one) => server.call(one))),
    );
  async function serve(text) {
    if (text === readFileSync(path, 'utf8')) return;
    const before = await served();
    writeFileSync(`${server.folder}/edited`, text);
    renameSync(`${server.folder}/edited`, path);
    while ((await served()) === before) await new Promise((done) => setTimeout(done, 20));
  }
  return Object.assign(server, {
    editPolicy: (before, after) => serve(readFileSync(path, 'utf8').replace(before, after)),
    resetPolicy: () => serve(original),
  });
}

/** Calls `attempt` for each of `buttons`, on the page of a fresh target. */
async function tryEach(buttons, attempt) {
  const admin = await open(ownCompany(), 'admin', 'features');
  const plain = await open(new Server('--memory').start(), null, 'features');
  for (const [i, entry] of buttons.entries()) {
    const tab = entry.withoutPolicy ? plain : admin;
    const name = `target-${100 + i}`;
    tab.expected = /status of 4(04|09|12)/;
    try {
      const target = await entry.setUp(tab.server, name);
      await tab.go(target.address);
      await tab.settle();
      const button = tab.button(entry.label, target.row && tab.row(target.row)).first();
      await attempt({ tab, entry, target, button, steps: entry.steps?.(name) ?? [] });
    } catch (error) {
      const shown = await tab.texts('dialog, .toast');
      tab.problems.push(`${entry.label} at ${tab.page.url()} (${shown}): ${error.stack}`);
    }
    await tab.page.unrouteAll({ behavior: 'wait' });
    await tab.moveAway();
    await tab.page.evaluate(() => {
      document.querySelector('dialog')?.close();
      document.querySelector('#toasts').replaceChildren();
    });
    await tab.go('features');
    await admin.server.resetPolicy();
    await freeze(admin, false);
  }
}

const freeze = (tab, frozen) => tab.server.call('freeze', { frozen, reason: 'It moves the page.' });

async function answer(tab, steps, click) {
  for (const [fields, label] of steps) {
    const button = tab.button(label, tab.page.locator('dialog[open]'));
    await button.waitFor();
    assert.equal(await tab.page.locator('dialog[open]').count(), 1);
    for (const [field, value] of Object.entries(fields)) await tab.fill(field, value);
    await button[click]();
  }
}

/** The banner of a freeze goes while the pointer is on the button, which would move any page up. */
async function aimWhileThePageChanges(tab, button) {
  await freeze(tab, true);
  await tab.sees('Rollouts and experiments are frozen.');
  await button.hover();
  const { y } = await button.boundingBox();
  await freeze(tab, false);
  await tab.sees('This page has changed.', '.outdated');
  assert.equal((await button.boundingBox()).y, y);
}

export const EachButtonStaysUnderThePointerAndADoubleClickWritesOnce = () =>
  tryEach(Object.values(BUTTONS).flat(), async ({ tab, entry, button, steps }) => {
    const writes = [];
    const note = (request) => isWrite(request) && writes.push(request);
    tab.page.on('request', note);
    if (!entry.isFreeze && !entry.withoutPolicy) await aimWhileThePageChanges(tab, button);
    const [response] = await Promise.all([
      tab.page.waitForResponse((one) => isWrite(one.request())),
      button.dblclick().then(() => answer(tab, steps, 'dblclick')),
    ]);
    assert.ok(response.ok(), `It got ${response.status()}.`);
    await tab.loses('Working…', 'button');
    await tab.moveAway();
    tab.page.off('request', note);
    assert.equal(writes.length, 1);
    // Only a new token is shown in a further dialog, which the second click must not close.
    assert.equal((await tab.texts('dialog[open]')).length, entry.label === 'Create token…' ? 1 : 0);
  });

export const EachButtonActsOnlyOnTheVersionThatItShowed = () =>
  tryEach(
    Object.values(BUTTONS)
      .flat()
      .filter(({ meanwhile }) => meanwhile),
    async ({ tab, entry, target, button, steps }) => {
      // The other change comes after the click, where no check in the browser could see it.
      let change;
      await tab.page.route('**/api/**', async (route) => {
        if (isWrite(route.request())) {
          await (change ??= entry.meanwhile(tab.server, target)).catch(() => {});
        }
        await route.continue();
      });
      const [response] = await Promise.all([
        tab.page.waitForResponse((one) => isWrite(one.request())),
        button.click().then(() => answer(tab, steps, 'click')),
      ]);
      await change;
      assert.equal(response.ok(), Boolean(entry.harmless), `It got ${response.status()}.`);
      await tab.sees(entry.says, '[role=alert], .toast');
    },
  );

export async function AToastRestoresOnlyItsOwnKill() {
  const tab = await open(new Server('--memory').start(), null, 'kills');
  const flip = (verb) => tab.server.call(`experiments/checkout/${verb}`, { reason: 'It is new.' });
  tab.expected = /412/;
  // The toast must not expire.
  await tab.page.clock.install();
  await tab.page.clock.pauseAt(Date.now() + 3_600_000);
  await tab.press('Kill by name…');
  await tab.answer({ Name: 'checkout', Reason: 'It fails.' }, 'Kill it');
  await flip('unkill');
  await flip('kill');
  await tab.button('Restore').dblclick();
  await tab.sees('A newer kill of checkout is in force, by root: It is new.', '.toast');
  assert.equal((await tab.server.call('killswitch')).killed[0].reason, 'It is new.');

  await tab.moveAway();
  await (await tab.go('kills?q=')).press('Restore…');
  await tab.sees('It is new.', 'dialog');
  await tab.fill('Reason', 'It is mended.');
  await flip('unkill');
  await tab.press('Restore checkout');
  await tab.sees(/Nothing was done.*is lifted already/, '#mistake');
  await tab.has('dialog .go[aria-disabled]');
}
