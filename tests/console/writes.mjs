// Every button of the console that writes, by the file that draws it.
//
// `setUp(server, name)` makes a target with that name, and returns its `address`, and its `row` if
// it has one. `steps` pairs the fields of each dialog with its button. `meanwhile(server, target)`
// is what somebody else does just before the write arrives, and the console then `says` so. The
// server must refuse the write unless it is `harmless`. A button without `meanwhile` has `because`.

import { CLUSTERS } from './company.mjs';
import { as } from './server.mjs';

const reason = { Reason: 'It is due.' };
const typed = (name) => ({ ...reason, 'to confirm': name });
const CREATES = 'It makes something new each time.';
const OUTDATED = 'Nothing was done';

const put = (server, path, body) => server.call(path, body, undefined, 'PUT');
const resize = (server, { href }) => server.call(href, { spec: { size: 9 } }, undefined, 'PATCH');
const remove = (server, { href }) => server.call(href, undefined, undefined, 'DELETE');
const pause = (server, { href }) =>
  server.call(href, { labels: { 'halo/paused': 'true' } }, undefined, 'PATCH');
const freeze = (server, frozen) => server.call('freeze', { frozen, reason: 'It is another.' });
const deny = (server, { id }) => server.call(`requests/${id}/deny`, {});
const flip = (server, verb) => server.call(`toggles/web-search/${verb}`, { reason: 'It is new.' });
const define = (server, kind, more) =>
  put(server, `kinds/${kind}`, { kind, plural: `${kind.toLowerCase()}s`, ...more });
const redefine = (server, { kind }) => define(server, kind, { name_min_len: 2 });
const kindName = (name) => `K${name.replaceAll('-', '')}`;
const at = (address, row) => () => ({ address, row });

async function deleteAnew(server, target) {
  await server.call(`${target.href}/restore`, {});
  await remove(server, target);
}

const killPage = (verb) => async (server) => {
  await flip(server, verb);
  return { address: 'kills', row: 'web-search' };
};

const freezePage = (frozen) => async (server) => {
  await freeze(server, frozen);
  return { address: 'rollouts' };
};

async function request(server, name) {
  const { id } = await server.request(name, 'model', 'large');
  await server.request(`${name}-next`, 'model', 'large');
  return { id, address: `approvals?q=${name}`, row: `${name}@` };
}

/** Leaves the admin's own last request for the model pending, or decides it with `verb`. */
const ownRequest = (verb) => async (server) => {
  for (const old of await server.call('requests?status=pending&q=admin@')) await deny(server, old);
  const { id } = await server.request('admin', 'model', 'large');
  if (verb) await server.call(`requests/${id}/${verb}`, {});
  return { id, address: 'kiosk', row: 'Model large' };
};

const device = (owner) => async (server, name) => {
  const { id } = await server.enroll(owner, { hostname: name, ring: 'team' });
  return { id, address: owner === 'admin' ? 'kiosk' : `users/${owner}@example.com`, row: name };
};

const revokeDevice = (owner) => ({
  label: 'Revoke…',
  setUp: device(owner),
  steps: (name) => [[typed(name), 'Revoke the device']],
  meanwhile: (server, { id }) => server.call(`devices/${id}/revoke`, {}),
  says: /is revoked/,
  harmless: true,
});

const revokeCredentials = (setUp, fields) => ({
  label: 'Revoke credentials…',
  setUp,
  steps: (name) => [[fields(name), 'Revoke the credentials']],
  because: 'It must reach the newest credentials too.',
});

async function user(server, name) {
  await server.provision(name);
  return { address: `users/${name}@example.com` };
}

const proposal = (verb, experiment, status) => ({
  label: `Propose ${verb}`,
  setUp: at(`experiments/${experiment}`),
  meanwhile: (server) =>
    server.editPolicy(`status: ${status}`, `status: ${status === 'draft' ? 'paused' : 'draft'}`),
  says: /experiment/i,
});

/** Makes a cluster, and does each of `changes` to it. */
const cluster =
  (...changes) =>
  async (server, name) => {
    const { id, href } = await server.call(CLUSTERS, { kind: 'Cluster', name, spec: { size: 1 } });
    const { tx } = (await server.call(`${href}/history`)).items[0];
    await server.call(href, { spec: { size: 2 } }, undefined, 'PATCH');
    for (const change of changes) await change(server, { href });
    return { href, tx, address: `resources/${id}` };
  };

async function waitingDeletion(server, name) {
  await define(server, 'Disk', { deletion_delay: '3h', required_adapters: ['disks'] });
  const { id, href } = await server.call('/api/hyperfleet/v1/disks', {
    kind: 'Disk',
    name,
    spec: {},
  });
  await remove(server, { href });
  return { href, address: `resources/${id}` };
}

async function kind(server, name) {
  await define(server, kindName(name));
  return { kind: kindName(name), address: `kinds/${kindName(name)}` };
}

const saveKind = (name) => {
  const [kind, plural] = [kindName(name), `${kindName(name).toLowerCase()}s`];
  return [
    [{ Definition: JSON.stringify({ kind, plural, name_min_len: 9 }) }, 'Preview'],
    [reason, 'Save'],
  ];
};

const commandLine = (label) => ({
  label,
  async setUp(server) {
    const { code } = await server.call('/auth/cli/start', {}, {});
    return { code, address: `cli?code=${code}` };
  },
  meanwhile: (server, { code }) => server.call('cli-logins/deny', { code }, as('admin')),
  says: 'The code is wrong',
});

const liftFreeze = (label) => ({
  label,
  isFreeze: true,
  setUp: freezePage(true),
  steps: () => [[reason, 'Lift the freeze']],
  meanwhile: (server) => freeze(server, false).then(() => freeze(server, true)),
  says: OUTDATED,
});

export const BUTTONS = {
  'frame/frame.js': [liftFreeze('Lift it…')],
  'pages/approvals.js': [
    { label: 'Approve', setUp: request, meanwhile: deny, says: 'is denied' },
    {
      label: 'Deny…',
      setUp: request,
      steps: () => [[reason, 'Deny the request']],
      meanwhile: (server, { id }) => server.call(`requests/${id}/approve`, {}),
      says: 'is approved',
    },
  ],
  'pages/budget_correction.js': [
    {
      label: 'Correct…',
      setUp: at('budgets/company'),
      steps: () => [[{ Dollars: '5', ...reason }, 'Correct the counter']],
      because: 'A counter changes with every call to a model.',
    },
  ],
  'pages/cli_login.js': [commandLine('Confirm'), commandLine('Deny')],
  'pages/experiment.js': [
    proposal('pause', 'smart-next', 'running'),
    proposal('end', 'smart-next', 'running'),
    proposal('start', 'long-context-search-for-very-large-repositories-in-all-regions', 'draft'),
  ],
  'pages/home.js': [
    ...[
      ['Ask…', 'deny'],
      ['Ask again…', 'approve'],
    ].map(([label, verb]) => ({
      label,
      setUp: ownRequest(verb),
      steps: () => [[reason, 'Send the request']],
      meanwhile: (server) => server.request('admin', 'model', 'large'),
      says: /pending/,
    })),
    {
      label: 'Withdraw…',
      setUp: ownRequest(),
      steps: () => [[{}, 'Withdraw the request']],
      meanwhile: deny,
      says: 'is denied',
    },
  ],
  'pages/home_launchers.js': [{ label: 'Get a command', setUp: at('kiosk'), because: CREATES }],
  'pages/kills.js': [
    {
      label: 'Kill by name…',
      withoutPolicy: true,
      setUp: (_, name) => ({ name, address: 'kills' }),
      steps: (name) => [[{ Name: name, ...reason }, 'Kill it']],
      meanwhile: (server, { name }) =>
        server.call(`experiments/${name}/kill`, { reason: 'First.' }),
      says: 'Somebody else has already killed',
      harmless: true,
    },
  ],
  'pages/revocations.js': [
    revokeCredentials(at('revocations'), (name) => ({ Subject: `agent:${name}`, ...reason })),
  ],
  'pages/rollout_approval.js': [
    {
      label: 'Approve the step…',
      async setUp(server) {
        await server.editPolicy('gates: {guardrails', 'gates: {approval: true, guardrails');
        return { address: 'rollouts/smart-everyone' };
      },
      steps: () => [[{}, 'Approve the step']],
      meanwhile: (server) => server.editPolicy('percent: 50', 'percent: 90'),
      says: OUTDATED,
    },
  ],
  'pages/toggle.js': [
    {
      label: 'Propose a change…',
      setUp: at('toggles/web-search'),
      steps: () => [[{ Percent: '10', ...reason }, 'Propose the change']],
      meanwhile: (server) => server.editPolicy('percent: 100', 'percent: 1'),
      says: OUTDATED,
    },
  ],
  'pages/tokens.js': [
    {
      label: 'Create token…',
      setUp: at('tokens'),
      steps: (name) => [[{ Name: name }, 'Create the token']],
      because: CREATES,
    },
    {
      label: 'Revoke…',
      async setUp(server, name) {
        const { serviceToken } = await server.call('service-tokens', { name, role: 'viewer' });
        return { id: serviceToken.id, address: 'tokens', row: name };
      },
      steps: () => [[reason, 'Revoke the token']],
      meanwhile: (server, { id }) => server.call(`service-tokens/${id}/revoke`, { reason: 'Old.' }),
      says: /is revoked/,
      harmless: true,
    },
  ],
  'pages/user.js': [
    {
      label: 'End sessions…',
      setUp: user,
      steps: () => [[{}, 'End all sessions']],
      because: 'It must reach the newest sessions too.',
    },
    revokeCredentials(user, (name) => typed(`${name}@example.com`)),
  ],
  'shared/devices.js': [revokeDevice('lee'), revokeDevice('admin')],
  'shared/freezes.js': [
    liftFreeze('Lift the freeze…'),
    {
      label: 'Freeze rollouts…',
      isFreeze: true,
      setUp: freezePage(false),
      steps: () => [[reason, 'Freeze rollouts']],
      meanwhile: (server) => freeze(server, true),
      says: 'Somebody else has already frozen',
      harmless: true,
    },
  ],
  'shared/kills.js': [
    {
      label: 'Kill…',
      setUp: killPage('unkill'),
      steps: () => [[reason, 'Kill web-search']],
      meanwhile: (server) => flip(server, 'kill'),
      says: 'Somebody else has already killed',
      harmless: true,
    },
    {
      label: 'Restore…',
      setUp: killPage('kill'),
      steps: () => [[reason, 'Restore web-search']],
      meanwhile: (server) => flip(server, 'unkill').then(() => flip(server, 'kill')),
      says: /newer kill of web-search is in force, by root: It is new/,
    },
  ],
  'shared/kind_actions.js': [
    {
      label: 'Create kind…',
      setUp: (_, name) => ({ kind: kindName(name), address: 'kinds' }),
      steps: saveKind,
      meanwhile: redefine,
      says: OUTDATED,
    },
    { label: 'Edit…', setUp: kind, steps: saveKind, meanwhile: redefine, says: OUTDATED },
    {
      label: 'Delete…',
      setUp: kind,
      steps: () => [[reason, 'Delete the kind']],
      meanwhile: redefine,
      says: OUTDATED,
    },
    {
      label: 'Adopt…',
      setUp: at('kinds/Channel'),
      steps: () => [[reason, 'Adopt']],
      async meanwhile(server) {
        const definition = { ...(await server.call('kinds/Channel')), status: undefined };
        await put(server, 'kinds/Channel?adopt=true', { ...definition, name_min_len: 2 });
      },
      says: OUTDATED,
    },
  ],
  'shared/resource_actions.js': [
    {
      label: 'Create cluster…',
      setUp: (_, name) => ({ name, address: 'resources?kind=Cluster' }),
      steps: (name) => [[{ Name: name }, 'Create the cluster']],
      meanwhile: (server, { name }) => server.call(CLUSTERS, { kind: 'Cluster', name, spec: {} }),
      says: /exists/,
    },
    {
      label: 'Create node pool…',
      setUp: cluster(),
      steps: () => [[{ Name: 'workers' }, 'Create the node pool']],
      meanwhile: remove,
      says: /delet/,
    },
  ],
  'shared/resource_deletion.js': [
    {
      label: 'Delete…',
      setUp: cluster(),
      steps: (name) => [[typed(name), 'Delete the cluster']],
      meanwhile: resize,
      says: OUTDATED,
    },
    {
      label: 'Delete now…',
      setUp: waitingDeletion,
      steps: (name) => [[typed(name), 'Delete the disk now']],
      meanwhile: deleteAnew,
      says: OUTDATED,
    },
    {
      label: 'Force-delete…',
      setUp: cluster(remove),
      steps: (name) => [[typed(name), 'Force-delete the cluster']],
      meanwhile: deleteAnew,
      says: OUTDATED,
    },
  ],
  'shared/resource_edit.js': [
    {
      label: 'Edit…',
      setUp: cluster(),
      steps: () => [[{ Spec: '{"size": 3}', ...reason }, 'Save']],
      meanwhile: resize,
      says: 'Nothing was saved',
    },
  ],
  'shared/resource_pause.js': [
    ['Pause…', 'Pause the cluster', cluster()],
    ['Resume…', 'Resume the cluster', cluster(pause)],
    ['Run again…', 'Run them again', cluster()],
  ].map(([label, confirm, setUp]) => ({
    label,
    setUp,
    steps: () => [[reason, confirm]],
    meanwhile: resize,
    says: OUTDATED,
  })),
  'shared/resource_undo.js': [
    {
      label: 'Revert…',
      async setUp(server, name) {
        const target = await cluster()(server, name);
        return { ...target, address: `${target.address}?as_of=${target.tx}` };
      },
      steps: () => [[reason, 'Revert it']],
      meanwhile: resize,
      says: OUTDATED,
    },
    {
      label: 'Revert to this…',
      setUp: cluster(),
      steps: () => [[reason, 'Revert it']],
      meanwhile: resize,
      says: OUTDATED,
    },
    {
      label: 'Restore…',
      setUp: cluster(remove),
      steps: () => [[reason, 'Restore the cluster']],
      meanwhile: deleteAnew,
      says: OUTDATED,
    },
    {
      label: 'Cancel deletion…',
      setUp: waitingDeletion,
      steps: () => [[reason, 'Cancel the deletion']],
      meanwhile: deleteAnew,
      says: OUTDATED,
    },
    {
      label: 'Undo from here…',
      setUp: cluster(),
      steps: () => [[reason, 'Undo 1 change']],
      meanwhile: resize,
      says: /0 changes and left 1 conflict/,
      harmless: true,
    },
  ],
};

/** These files make actions that write nothing. */
export const READING_ACTIONS = { 'shared/audit_search.js': 1 };

/**
 * The number of calls in each file that send something else than a GET. One more means a write that
 * the table above must reach. It leaves out only logging in and out, which have no target.
 */
export const WRITING_CALLS = {
  'frame/frame.js': 1,
  'frame/login.js': 1,
  'lib/api.js': 2,
  'pages/approvals.js': 2,
  'pages/budget_correction.js': 1,
  'pages/cli_login.js': 2,
  'pages/experiment.js': 1,
  'pages/home.js': 2,
  'pages/home_launchers.js': 1,
  'pages/rollout_approval.js': 1,
  'pages/toggle_proposal.js': 1,
  'pages/tokens.js': 2,
  'shared/devices.js': 1,
  'shared/freezes.js': 2,
  'shared/kills.js': 2,
  'shared/kind_actions.js': 4,
  'shared/resource_actions.js': 1,
  'shared/resource_deletion.js': 3,
  'shared/resource_edit.js': 1,
  'shared/resource_pause.js': 1,
  'shared/resource_undo.js': 2,
  'shared/revocations.js': 1,
  'shared/sessions.js': 1,
};
