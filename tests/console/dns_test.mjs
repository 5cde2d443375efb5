// Resources that belong together: zones own records, and certificates refer to records.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

import { MARKUP } from './company.mjs';
import { TOKEN, bearer } from './server.mjs';
import { picture, serveTeams, visit } from './teams.mjs';

const API = '/api/hyperfleet/v1';
const POLICY = `kind: Halos
org: acme
identity:
  adminGroups: [admin]
  teams:
    - {groups: [paula], role: editor, tenant: {team: pay}}
    - {groups: [carl], role: editor, tenant: {team: pay}, kinds: [Certificate]}
`;
const KINDS = [
  { kind: 'Zone', plural: 'zones', required_adapters: ['dns'] },
  {
    kind: 'Record',
    plural: 'records',
    parent_kind: 'Zone',
    on_parent_delete: 'cascade',
    required_adapters: ['dns'],
    schema: {
      required: ['type', 'address'],
      properties: {
        type: { type: 'string', enum: ['A', 'AAAA'] },
        address: { type: 'string' },
        ttl: { type: 'integer', default: 300 },
        comment: { type: 'string' },
      },
    },
  },
  {
    kind: 'Certificate',
    plural: 'certificates',
    required_adapters: ['acme'],
    references: [{ ref_type: 'hosts', target_kind: 'Record', min: 1 }],
  },
];
const NOT_YET = `The record has not spread yet. ${MARKUP}`;

/** The team pay has two zones, each with `www`, and a certificate for one. The team web has one. */
async function dns() {
  const { server } = await serveTeams(POLICY);
  const send = (method, path, body) => server.call(path, body, bearer(TOKEN), method);
  for (const kind of KINDS) await send('PUT', `kinds/${kind.kind}`, kind);
  async function report(resource, adapter, reason = 'Succeeded', message = '') {
    const status = reason === 'Succeeded' ? 'True' : 'False';
    const types = ['Available', 'Applied', 'Health'];
    const conditions = types.map((type) => ({ type, status, reason, message }));
    await send('PUT', `${resource.href}/statuses`, { adapter, observed_generation: 1, conditions });
    return resource;
  }
  const create = (path, kind, name, tenancy, more) =>
    server.call(path, { kind, name, tenancy, spec: {}, ...more });
  const record = ({ href, tenancy }, name) =>
    create(`${href}/records`, 'Record', name, tenancy, { spec: { type: 'A', address: '::1' } });
  const certificate = (name, team, ...targets) => {
    const references = { hosts: targets.map(({ id, kind }) => ({ id, kind })) };
    return create(`${API}/certificates`, 'Certificate', name, { team }, { references });
  };
  async function zone(name, team, ...outcome) {
    const made = await report(await create(`${API}/zones`, 'Zone', name, { team }), 'dns');
    return { ...made, www: await report(await record(made, 'www'), 'dns', ...outcome) };
  }
  const shop = await zone('shop-example', 'pay');
  const bank = await zone('bank-example', 'pay', 'Failed', 'The quota is used up.');
  const blog = await zone('blog-example', 'web');
  const front = await report(
    await certificate('front', 'pay', shop.www),
    'acme',
    'NotYet',
    NOT_YET,
  );
  await report(await certificate('posts', 'web', blog.www), 'acme');
  return { server, send, record, certificate, shop, bank, blog, front };
}

const twigs = (tab) => tab.texts('.twig');

async function walkTheTree(tab) {
  await (await tab.go('resources?kind=Record')).sees('1 reconciled, 0 pending, 1 failed');
  const owners = await tab.texts('tbody td:first-of-type');
  assert.deepEqual(owners.sort(), ['bank-example', 'shop-example']);
  await picture(tab, 'dns-member-records');
  await tab.follow('shop-example');
  await tab.sees('Records of shop-example');
  assert.deepEqual(await twigs(tab), [
    'shop-example this zoneReconciled',
    'www Reconciled',
    `front certificate that refers to itNot ready${NOT_YET}`,
  ]);
  await tab.assertLooksRight('dns-member-zone');
  await tab.keys('j', 'j', 'j', 'j', 'Enter');
  await tab.sees(`Waiting for acme. ${NOT_YET}`, '.head');
  await tab.sees(/AcmeSuccessful.*False, waiting/, 'tr');
  assert.doesNotMatch(await tab.page.textContent('main'), /failed/i);
  await picture(tab, 'dns-member-certificate');
  await tab.follow('shop-example/www');
  await tab.sees('Certificates that refer to www in hosts');
  assert.equal((await twigs(tab))[0], 'shop-example zone that owns itReconciled');
  await tab.sees('shop-example/www (team=pay)', 'h1');
  await picture(tab, 'dns-member-record');
  await tab.page.fill('#search', 'www');
  await tab.sees('Record of bank-example', '#found');
  await tab.keys('Escape');
}

async function createBoth(tab, { server, bank }) {
  await (await tab.go('resources?kind=Record')).press('Create record…');
  const spec = JSON.parse(await tab.page.getByLabel('Spec').inputValue());
  assert.deepEqual(spec, { type: 'A', address: '', ttl: 300 });
  await tab.page.getByLabel('bank-example').check();
  await picture(tab, 'dns-member-create-record');
  await tab.answer({ Name: 'mail' }, 'Create the record');
  const [mail] = (await server.call(`${bank.href}/records`)).items;

  await (await tab.go('resources?kind=Certificate')).sees('0 reconciled, 1 pending, 0 failed');
  await tab.sees(`Not readyacme${NOT_YET}`, 'tbody tr');
  await tab.press('Create certificate…');
  await tab.fill('Name', 'bank');
  await tab.press('Create the certificate');
  await tab.sees('Choose at least 1 record', '#mistake');
  await tab.page.getByLabel('bank-example/mail').check();
  await tab.page.getByLabel('bank-example/www').press('Space');
  assert.equal((await tab.texts('.choices li')).length, 3);
  await tab.assertLooksRight('dns-member-create');
  await tab.answer({}, 'Create the certificate');
  const [{ references }] = (await server.call(`${API}/certificates`)).items;
  assert.deepEqual(references.hosts.map(({ id }) => id).sort(), [bank.www.id, mail.id].sort());
}

export async function AMemberSeesAndCreatesWhatBelongsTogether() {
  const world = await dns();
  const tab = await visit(world.server, 'paula', 'resources');
  await tab.sees('You see 2 zones');
  assert.deepEqual(await tab.texts('.tabs a'), ['Certificates 1', 'Records 2', 'Zones 2']);
  await (await tab.go('resources?kind=Cluster')).sees('stock kinds');
  assert.deepEqual(await tab.texts('.head button'), []);
  await walkTheTree(tab);
  await createBoth(tab, world);

  // He may not read records, so he could not choose one.
  const carl = await visit(world.server, 'carl', 'resources');
  assert.deepEqual(await carl.texts('.head button'), []);
  await (await carl.go(`resources/${world.front.id}`)).sees('You may not read this record.');
}

export async function AnAdminPagesThroughATreeAndChoosesAmongMany() {
  const { server, send, record, certificate, shop, bank, blog } = await dns();
  const { tx } = (await server.call(`${blog.href}/history`)).items[0];
  await Promise.all(Array.from({ length: 20 }, (_, i) => record(blog, `host-${i + 10}`)));
  for (const name of ['a', 'b', 'c']) await certificate(`spare-${name}`, 'pay', shop.www);
  const tab = await visit(server, 'admin');
  await tab.sees('bank-example/www (team=pay) failed in dns.');
  await tab.sees('1 failed', '.figures');
  await (await tab.go('resources?wait=:failed')).sees('bank-example', 'tbody tr:only-child');
  await tab.sees('Clusters 0', '.tabs');

  await (await tab.go(`resources/${bank.id}`)).sees('www FailedThe quota is used up.', '.twig');
  await (await tab.go(`resources/${bank.id}?as_of=${tx}`)).sees('www Pending', '.twig');
  await (await tab.go(`resources/${shop.id}`)).sees('1 more certificate', '.twig');
  await picture(tab, 'dns-admin-zone');
  await (await tab.go(`resources/${blog.id}`)).sees('10 of 21 shown');
  await picture(tab, 'dns-admin-long');
  await tab.press('Show more');
  await tab.sees('20 of 21 shown');

  await (await tab.go('resources?kind=Certificate')).press('Create certificate…');
  await tab.sees('find the other 3', 'dialog');
  await tab.fill('Find records', 'blog/ww');
  await tab.sees('blog-example/www team=web', '.choices li:only-child');
  await tab.page.getByLabel('blog-example/www').check();
  await tab.fill('Find records', 'shop/');
  await tab.page.getByLabel('shop-example/www').check();
  await picture(tab, 'dns-admin-create');
  // The tenant takes the other team's record out of the choice.
  await tab.fill('Tenant: team', 'pay');
  await tab.keys('Tab');
  await tab.sees('shop-example/www', '.choices li:only-child');
  await tab.answer({ Name: 'second' }, 'Create the certificate');
  const [{ references }] = (await server.call(`${API}/certificates`)).items;
  assert.deepEqual(
    references.hosts.map(({ id }) => id),
    [shop.www.id],
  );

  await send('DELETE', bank.href);
  await server.call(`${bank.href}/force-delete`, { reason: 'It has moved.' });
  await (await tab.go('resources?kind=Record&removed=true')).sees('bank-example', 'tbody tr');
}

export async function TheFirstSpecFollowsReferencesAndEnds() {
  // Older versions of Node.js do not take a `.js` file for a module.
  const file = new URL('../../api/console/web/shared/first_spec.js', import.meta.url);
  const { firstSpec } = await import(`data:text/javascript;base64,${readFileSync(file, 'base64')}`);
  const schema = {
    allOf: [{ $ref: '#/$defs/a~1b' }, { required: ['ports', 'id'] }],
    oneOf: [{ required: ['on'] }, { required: ['off'] }],
    properties: {
      id: { readOnly: true },
      on: { type: ['null', 'boolean'] },
      ports: { type: 'array', minItems: 1, items: { type: 'integer', minimum: 1 } },
      optional: { properties: { inner: { default: 1 } } },
    },
    $defs: {
      'a/b': { required: ['soa'], properties: { soa: { properties: { ttl: { default: 0 } } } } },
    },
  };
  assert.deepEqual(firstSpec(schema), { soa: { ttl: 0 }, ports: [1], on: false });
  const endless = { required: ['a', 'b'], properties: { a: { $ref: '#' }, b: { $ref: '#' } } };
  assert.deepEqual(Object.keys(firstSpec(endless)), ['a', 'b']);
}
TheFirstSpecFollowsReferencesAndEnds.needsNoBrowser = true;
