// No page shows a secret of a resource until a click reveals it.

import assert from 'node:assert/strict';

import { TOKEN, bearer } from './server.mjs';
import { picture, serveTeams, visit } from './teams.mjs';

const POLICY = `kind: Halos
org: acme
identity:
  adminGroups: [admin]
  teams:
    - {groups: [paula], role: editor, tenant: {team: pay}}
`;

/** Only the secrets have the word `hush`. */
const state = (version) => ({
  labels: { 'db-password': `hush-label-${version}`, tier: 'gold' },
  spec: {
    size: version,
    pin: `hush-pin-${version}`,
    word: 'hush-message-word',
    url: `pg://ann:hush-url-${version}@db.example.com/orders`,
    env: [{ name: 'API_TOKEN', value: `hush-env-${version}` }],
    image: `oci://registry:5000/shop/web@sha256:0${version}`,
  },
});

/** The database has two generations and a failed report. */
async function serveDatabase() {
  const { server } = await serveTeams(POLICY);
  const send = (method, path, body) => server.call(path, body, bearer(TOKEN), method);
  const kind = 'Database';
  await send('PUT', 'kinds/Database', {
    kind,
    plural: 'databases',
    required_adapters: ['postgres'],
    schema: {
      type: 'object',
      properties: {
        pin: { type: 'string', format: 'password', default: 'hush-default' },
        size: { default: 9 },
        word: { format: 'password' },
      },
    },
  });
  const { id, href } = await server.call('/api/hyperfleet/v1/databases', {
    kind,
    name: 'orders',
    tenancy: { team: 'pay' },
    ...state(1),
  });
  await send('PATCH', href, state(2));
  await send('PUT', `${href}/statuses`, {
    adapter: 'postgres',
    observed_generation: 2,
    conditions: ['Available', 'Applied', 'Health'].map((type) => ({
      type,
      status: 'False',
      reason: 'hush-message-word',
      message: 'cannot reach pg://ann:hush-message@db.example.com with hush-message-word',
    })),
    data: {
      dsn: 'pg://ann:hush-dsn@db.example.com',
      outputs: [{ name: 'password', value: 'hush-pair' }],
      passwd: 'hush-passwd',
      commands: ['mysql -phush-pin-2', 'mysql -phush-pin-1'],
      credentials: { user: 'hush-user' },
    },
  });
  return { server, id, patch: (body) => send('PATCH', href, body) };
}

/** It also looks at attributes and at hidden elements. */
const secretsIn = async (tab) => (await tab.page.content()).match(/hush[\w-]*/g) ?? [];

async function assertPreviewsHideSecrets(tab) {
  for (const [button, cancel] of [
    ['Revert to this…', 'Keep it'],
    ['Undo from here…', 'Cancel'],
  ]) {
    await tab.page.getByRole('button', { name: button }).first().click();
    await tab.sees('spec.pin "***" → "***" (a secret differs)', 'dialog');
    assert.deepEqual(await secretsIn(tab), []);
    await picture(tab, `secrets-${cancel}`);
    await tab.press(cancel, tab.page.locator('dialog'));
    await tab.loses('', 'dialog');
  }
}

/** It starts on the page of the kind. */
async function assertFormsSaveNoMask(tab, server) {
  await tab.press('Edit…');
  const editor = tab.page.locator('dialog textarea');
  await editor.fill((await editor.inputValue()).replace('"default": 9', '"default": 8'));
  await tab.press('Preview');
  await tab.answer({ Reason: 'Disks are dear.' }, 'Save');
  await tab.sees('default: 8');
  assert.equal((await server.call('kinds/Database')).schema.properties.pin.default, 'hush-default');

  await (await tab.go('resources?kind=Database')).press('Create database…');
  const spec = await tab.page.locator('dialog [name=spec]').inputValue();
  assert.deepEqual(JSON.parse(spec), { size: 8 });
}

export async function EveryViewOfAResourceHidesItsSecrets() {
  const { server, id } = await serveDatabase();
  const tab = await visit(server, 'admin', `resources/${id}`);
  await tab.sees('"url": "pg://ann:***@db.example.com/orders"');
  await tab.sees('db-password=***, tier=gold');
  await tab.sees('web@sha256:01" → "oci://registry:5000/shop/web@sha256:02"', '.tl');
  await tab.sees('cannot reach pg://ann:***@db.example.com', 'td');
  assert.deepEqual(await secretsIn(tab), []);
  await tab.sees('"mysql -p***"');
  await tab.assertLooksRight('secrets-admin');
  await assertPreviewsHideSecrets(tab);

  await tab.page.getByRole('link', { name: 'View this state' }).last().click();
  await tab.sees('spec.size 1 → 2', '.changes');
  assert.deepEqual(await secretsIn(tab), []);
  for (const [address, text] of [
    [`resources?kind=Database&show=${id}`, '(a secret differs)'],
    ['', 'cannot reach pg://ann:***@'],
    ['streams/resources?from=1&show=resources:1', 'db.example.com'],
    ['kinds/Database', 'default: "***"'],
  ]) {
    await (await tab.go(address)).sees(text, 'body');
    assert.deepEqual(await secretsIn(tab), [], address);
  }
  await assertFormsSaveNoMask(tab, server);
}

export async function AClickRevealsOneValueUntilItChanges() {
  const { server, id, patch } = await serveDatabase();
  const tab = await visit(server, 'paula', `resources/${id}`);
  const spec = tab.page.locator('pre', { hasText: '"pin"' });
  await spec.locator('.secret button').nth(1).click();
  assert.deepEqual(await secretsIn(tab), ['hush-pin-2']);
  await tab.page.locator('dd .secret button').click();
  await patch({ spec: { ...state(2).spec, size: 3 } });
  await tab.sees('"size": 3', 'pre');
  assert.deepEqual(await secretsIn(tab), ['hush-pin-2', 'hush-label-2']);
  await tab.assertLooksRight('secrets-member');

  await tab.press('Hide the secret', tab.page.locator('dd'));
  await patch({ spec: state(4).spec });
  await tab.sees('"size": 4', 'pre');
  assert.deepEqual(await secretsIn(tab), []);
}

export async function AllIsHiddenIfTheServerSendsNoMask() {
  const { server, id } = await serveDatabase();
  const tab = await visit(server, 'paula', 'resources');
  await tab.page.route('**/api/hyperfleet/**', (route) =>
    route.continue({ headers: { ...route.request().headers(), 'x-halo-mask': 'false' } }),
  );
  await (await tab.go(`resources/${id}`)).sees('tier=***');
  assert.doesNotMatch(await tab.page.innerText('main'), /hush-(?!message)/);
}
