// Every official OFREP provider must give the application Halo's value, in every state of a flag.

import assert from 'node:assert/strict';

import { bearer, packages } from '../../console/server.mjs';
import { GATEWAY_TOKEN, newSite } from './site.mjs';

const typed = ({ value }, fallback) => (typeof value === typeof fallback ? value : 'an error');
const orDefault = (flag, fallback) => typed({ value: flag.value ?? fallback }, fallback);
const unlessDisabled = (flag, fallback) =>
  flag.reason === 'DISABLED' ? fallback : typed(flag, fallback);
const has = (flag, ...names) => names.every((name) => name in flag);
const PYTHON_REASONS = /^(CACHED|DEFAULT|DISABLED|ERROR|SPLIT|STATIC|TARGETING_MATCH|UNKNOWN)$/;

/**
 * What each provider makes of a 200, by its source in open-feature's LANGUAGE-sdk-contrib and
 * ofrep-swift-client-provider. JavaScript's provider runs itself.
 */
const PROVIDERS = {
  go: unlessDisabled,
  ruby: (flag, fallback) =>
    has(flag, 'key', 'value', 'reason', 'variant') ? unlessDisabled(flag, fallback) : 'an error',
  python: (flag, fallback) =>
    has(flag, 'variant') && PYTHON_REASONS.test(flag.reason)
      ? orDefault(flag, fallback)
      : 'an error',
  java: typed,
  rust: typed,
  elixir: typed,
  swift: typed,
  dotnet: orDefault,
  kotlin: orDefault,
};

const document = (kind, name, fields) =>
  `---\n${JSON.stringify({ apiVersion: 'halos.dev/v1', kind, name, ...fields })}\n`;

const toggle = (name, fields) =>
  document('Toggle', name, {
    owner: 'platform',
    expires: '2999-01-01',
    axis: 'client',
    client: { harnesses: { 'claude-code': { env: { A: 'b' } } } },
    ...fields,
  });

const experiment = (name, { control = true, ...fields }) =>
  document('Experiment', name, {
    type: 'canary',
    axis: 'traffic',
    status: 'running',
    rings: ['everyone'],
    variants: [
      { name: 'new', weight: 1 },
      { name: 'old', weight: 0, control },
    ],
    metrics: { primary: { metric: 'error_rate', direction: 'decrease' } },
    stopping: { method: 'msprt', alpha: 0.05, minSamples: 100 },
    ...fields,
  });

/** Each row has the kind, the fields, and Bob's value before and after a kill. */
const STATES = [
  [toggle, { default: true }, true, false],
  [toggle, { default: false }, false, false],
  [toggle, { rules: [{ rings: ['everyone'] }] }, true, false],
  [toggle, { rules: [{ percent: 100 }] }, true, false],
  [toggle, { default: true, rules: [{ rings: ['everyone'], effect: 'off' }] }, false, false],
  [experiment, {}, 'new', 'old'],
  [experiment, { rings: ['strict'] }, 'old', 'old'],
  [experiment, { status: 'draft' }, 'old', 'old'],
  [experiment, { status: 'paused' }, 'old', 'old'],
  [experiment, { status: 'concluded' }, 'old', 'old'],
  [experiment, { control: false }, 'new', ''],
  [experiment, { control: false, status: 'draft' }, '', ''],
];

export async function eachGetsTheValueInEveryState() {
  const site = await newSite(STATES.map(([kind, fields], i) => kind(`f${i}`, fields)).join(''));
  const headers = bearer(GATEWAY_TOKEN);
  const { OFREPProvider } = packages('@openfeature/ofrep-provider');
  const real = new OFREPProvider({ baseUrl: site.url, headers: Object.entries(headers) });
  const context = { targetingKey: 'bob@example.com' };
  const ask = (path) => site.call(`/ofrep/v1/evaluate/flags${path}`, { context }, headers);

  async function check(key, value, killed) {
    const flag = await ask(`/${key}`);
    assert.deepEqual(
      (await ask('')).flags.find((each) => each.key === key),
      flag,
    );
    const [type, fallback] =
      typeof value === 'string' ? ['String', 'default'] : ['Boolean', !value];
    for (const [name, resolve] of Object.entries(PROVIDERS)) {
      assert.equal(resolve(flag, fallback), value, `${name}: ${JSON.stringify(flag)}`);
    }
    const got = await real[`resolve${type}Evaluation`](key, fallback, context);
    assert.deepEqual(
      [got.value, got.errorCode, got.flagMetadata.killed],
      [value, undefined, killed],
    );
  }

  for (const [i, [kind, , before, after]] of STATES.entries()) {
    await check(`f${i}`, before, undefined);
    await site.call(`${kind.name}s/f${i}/kill`, { reason: 'It fails.' });
    await check(`f${i}`, after, true);
  }
}
eachGetsTheValueInEveryState.needsNoBrowser = true;
