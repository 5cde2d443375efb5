// A server with many resources of two teams, in every state. Tests share it, so they only read.

import { TOKEN, bearer, forManyTests } from './server.mjs';
import { serveTeams } from './teams.mjs';

export const API = '/api/hyperfleet/v1';

const POLICY = `kind: Halos
org: acme
identity:
  adminGroups: [admin]
  teams:
    - {groups: [paula], role: editor, tenant: {team: pay}}
    - {groups: [nina], role: viewer, tenant: {team: new}}
    - {groups: [kim], role: viewer, tenant: {team: web}, kinds: [Record]}
`;
const CHILD = { on_parent_delete: 'cascade' };
export const KINDS = [
  { kind: 'Zone', plural: 'zones', required_adapters: ['dns', 'acme'] },
  { kind: 'Record', plural: 'records', parent_kind: 'Zone', required_adapters: ['dns'], ...CHILD },
  { kind: 'Folder', plural: 'folders' },
  { kind: 'Note', plural: 'notes', parent_kind: 'Folder', ...CHILD },
];
/** The resources take turns at these kinds and at these reasons of their adapters' reports. */
const TURNS = [
  ['Zone', { dns: 'Failed' }],
  ['Zone', { dns: 'Succeeded', acme: 'Succeeded' }],
  ['Zone', { dns: 'Succeeded' }],
  ['Zone', { acme: 'NotYet' }],
  ['Zone', {}],
  ['Zone', { acme: 'Failed' }],
  ['Record', { dns: 'Failed' }],
  ['Record', { dns: 'Succeeded' }],
  ['Record', {}],
  ['Folder', {}],
  ['Folder', {}],
];

export async function serveKinds() {
  const { server } = await serveTeams(POLICY);
  for (const kind of KINDS) await server.call(`kinds/${kind.kind}`, kind, bearer(TOKEN), 'PUT');
  return server;
}

export function report(server, { href }, adapter, reason, more) {
  const status = reason === 'Succeeded' ? 'True' : 'False';
  const conditions = ['Available', 'Applied', 'Health'].map((type) => ({ type, status, reason }));
  return server.call(`${href}/statuses`, { adapter, observed_generation: 1, conditions, ...more });
}

/** Calls `work` with each number from `first` to before `end`, some at once. */
async function forEach(first, end, work) {
  let next = first;
  const lanes = Array.from({ length: 16 }, async () => {
    while (next < end) await work(next++);
  });
  await Promise.all(lanes);
}

/** Returns what the list must show for a resource, and the adapters that it waits for. */
function standingOf(kind, reasons) {
  const { required_adapters: required = [] } = KINDS.find((one) => one.kind === kind);
  const waits = required.filter((adapter) => reasons[adapter] !== 'Succeeded');
  const has = (reason) => Object.values(reasons).includes(reason);
  if (has('Failed')) return { waits, state: ':failed', word: 'Failed' };
  if (waits.length)
    return { waits, state: ':pending', word: has('NotYet') ? 'Not ready' : 'Pending' };
  return { waits, state: ':reconciled', word: required.length ? 'Reconciled' : 'Active' };
}

async function fill(size) {
  const server = await serveKinds();
  const create = (path, kind, name, team, labels) =>
    server.call(path, { kind, name, labels, spec: {}, tenancy: { team } });
  const standings = new Map();
  const zones = {};
  async function add(i) {
    const [kind, reasons] = TURNS[i % TURNS.length];
    const team = i % 2 ? 'web' : 'pay';
    const path =
      kind === 'Record' ? `${zones[team].href}/records` : `${API}/${kind.toLowerCase()}s`;
    const labels = { tier: i % 3 ? 'prod' : 'test' };
    const made = await create(path, kind, `${team}-${String(i).padStart(6, '0')}`, team, labels);
    zones[team] ??= made;
    for (const [adapter, why] of Object.entries(reasons)) await report(server, made, adapter, why);
    standings.set(made.id, standingOf(kind, reasons));
  }
  // The first zone of each team owns its records.
  await forEach(0, 2, add);
  await forEach(2, size, add);
  await forEach(0, Math.max(130, size / 20), async (i) => {
    const team = i % 10 ? 'pay' : 'web';
    const folder = await create(`${API}/folders`, 'Folder', `${team}-folder-${i}`, team);
    await create(`${folder.href}/notes`, 'Note', `${team}-note-${i}`, team);
    await server.call(folder.href, undefined, bearer(TOKEN), 'DELETE');
  });
  return { server, standings, zones };
}

const filled = {};
export const estate = (size = 400) => (filled[size] ??= forManyTests(() => fill(size)));

/** Returns the items of all pages of a list of the resource API. */
export async function readAll(server, path, params, headers) {
  const all = [];
  for (let cursor = ''; cursor !== undefined; ) {
    const query = new URLSearchParams({ ...params, cursor });
    const page = await server.call(`${API}/${path}?${query}`, undefined, headers);
    all.push(...page.items);
    cursor = page.next_cursor ?? page.next;
  }
  return all;
}
