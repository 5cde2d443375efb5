// Runs a folder's tests with GoogleTest's flags and report. Each function that FOLDER/NAME_test.mjs
// exports is the test `FolderName.FUNCTION`. Without a browser it is skipped, unless it has the
// property `needsNoBrowser`.
//
// usage: SERVER=halo-server HALO=halo PACKAGES=DIR node run.mjs FOLDER [--gtest_filter=A:B-C]
//        [--gtest_output=...]

import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { parseArgs } from 'node:util';

import { closeBrowser, closeTabs, executablePath } from './browser.mjs';
import { lane, stopAll } from './server.mjs';

const { values, positionals } = parseArgs({ strict: false });
const { gtest_filter: filter = '*', gtest_output: output } = values;
const folder = resolve(positionals[0]);
const title = (word) => word[0].toUpperCase() + word.slice(1);
const anyOf = (patterns = '') =>
  new RegExp(`^(${patterns.replaceAll('*', '.*').replaceAll(':', '|')})$`);
const [wanted, unwanted] = [anyOf(filter.split('-')[0]), anyOf(filter.split('-')[1])];

/** They are printed last, because a failed run shows only the end of its output. */
const failures = [];

async function outcomeOf(test) {
  if (!executablePath && !test.needsNoBrowser) return 'skipped';
  if (!existsSync(`${process.env.PACKAGES}/node_modules`)) return 'skipped';
  Object.assign(lane.getStore(), { servers: [], contexts: [], problems: [] });
  const problems = await test().then(
    () => [],
    (error) => [error.stack],
  );
  problems.push(...(await closeTabs()));
  await Promise.all(lane.getStore().servers.map((server) => server.kill()));
  failures.push(...problems);
  return problems.length ? 'failure' : 'passed';
}

const waiting = [];
const cases = [];

async function runLane() {
  while (waiting.length) {
    const { suite, name, test } = waiting.shift();
    const start = Date.now();
    const outcome = await outcomeOf(test);
    console.log(`${outcome} ${suite}.${name} (${Date.now() - start} ms)`);
    const why = outcome === 'skipped' ? ' message="it needs Chromium and the npm packages"' : '';
    cases.push(`<testcase classname="${suite}" name="${name}"><${outcome}${why}/></testcase>`);
    if (outcome === 'failure') process.exitCode = 1;
  }
}

for (const file of readdirSync(folder)) {
  if (!file.endsWith('_test.mjs')) continue;
  const suite = title(basename(folder)) + title(file.slice(0, file.indexOf('_')));
  for (const [name, test] of Object.entries(await import(`${folder}/${file}`))) {
    const whole = `${suite}.${name}`;
    if (wanted.test(whole) && !unwanted.test(whole)) waiting.push({ suite, name, test });
  }
}
await Promise.all([lane.run({}, runLane), lane.run({}, runLane)]);
failures.forEach((problem) => console.log(problem));
if (output) writeFileSync(output.slice(4), `<testsuites>${cases.join('')}</testsuites>`);
await closeBrowser();
await stopAll();
process.exit();
