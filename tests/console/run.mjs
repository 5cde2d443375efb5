// Runs the console's tests with GoogleTest's flags and report. Each function that NAME_test.mjs
// exports is the test `ConsoleName.FUNCTION`.
//
// usage: SERVER=halo-server HALO=halo PACKAGES=FOLDER node run.mjs [--gtest_filter=A:B]
//        [--gtest_output=...]

import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';

import { closeBrowser, closeTabs, executablePath } from './browser.mjs';
import { lane, stopAll } from './server.mjs';

const { gtest_filter: filter = '*', gtest_output: output } = parseArgs({ strict: false }).values;
const wanted = new RegExp(`^(${filter.replaceAll('*', '.*').replaceAll(':', '|')})$`);

/** They are printed last, because a failed run shows only the end of its output. */
const failures = [];

async function outcomeOf(test) {
  if (!executablePath || !existsSync(`${process.env.PACKAGES}/node_modules`)) return 'skipped';
  Object.assign(lane.getStore(), { contexts: [], problems: [] });
  const problems = await test().then(
    () => [],
    (error) => [error.stack],
  );
  problems.push(...(await closeTabs()));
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

for (const file of readdirSync(new URL('.', import.meta.url))) {
  if (!file.endsWith('_test.mjs')) continue;
  const suite = `Console${file[0].toUpperCase()}${file.slice(1, file.indexOf('_'))}`;
  for (const [name, test] of Object.entries(await import(`./${file}`))) {
    if (wanted.test(`${suite}.${name}`)) waiting.push({ suite, name, test });
  }
}
await Promise.all([lane.run({}, runLane), lane.run({}, runLane)]);
failures.forEach((problem) => console.log(problem));
if (output) writeFileSync(output.slice(4), `<testsuites>${cases.join('')}</testsuites>`);
await closeBrowser();
await stopAll();
process.exit();
