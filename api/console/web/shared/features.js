// The capabilities that a server can go without, and what turns each on.

import { h } from '../lib/dom.js';
import { state } from '../lib/state.js';
import { say } from '../ui/parts.js';

/** @param {string} text */
const code = (text) => h('code', text);
/** @param {string} flag @param {string} purpose */
const startWith = (flag, purpose) => ['Start the server with ', code(flag), ` to ${purpose}.`];
/** @param {string} kind */
const addDocument = (kind) => ['Add a document of kind ', code(kind), ' to the policy.'];

/** Each has a title, a page and advice. @satisfies {{[_ in Feature]?: [string, string, Child]}} */
export const FEATURES = {
  resources: ['Resources', 'resources', 'Create the first one. They need no setting.'],
  policy: ['Policy', 'policy', startWith('--policy-dir', 'define rings and profiles')],
  kills: [
    'Kill switches',
    'kills',
    startWith('--killswitch-key-file', 'sign the kill list for gateways and devices'),
  ],
  experiments: ['Experiments', 'experiments', addDocument('Experiment')],
  toggles: ['Toggles', 'toggles', addDocument('Toggle')],
  rollouts: ['Rollouts', 'rollouts', addDocument('Rollout')],
  releases: [
    'Releases',
    'releases',
    ['Set ', code('registry'), ' and ', code('pubKeyFile'), ' in the portal file.'],
  ],
  effects: [
    'Pull requests and messages',
    'effects',
    [
      'Set ',
      code('policyRepoDir'),
      ' in the portal file, or start the server with ',
      code('--controller'),
      ' and a webhook.',
    ],
  ],
  devices: ['Devices', 'fleet', startWith('--policy-dir', 'let people enroll devices')],
  directory: [
    'SCIM directory',
    'directory',
    startWith('--scim-token-sha256-file', 'get users and groups from your identity provider'),
  ],
  budgets: ['Budgets', 'budgets', ['Add ', code('budgets'), ' to the policy’s Gateway document.']],
  requests: [
    'Access requests',
    'approvals',
    ['Enable ', code('selfService'), ' in the policy, and list what is ', code('requestable'), '.'],
  ],
  credentials: [
    'Workload credentials',
    'revocations',
    startWith('--workload-key-file', 'issue credentials to workloads and agents'),
  ],
  auditExport: [
    'Audit export',
    'sinks',
    startWith('--audit-config', 'send the audit log to other systems'),
  ],
};

/** Says what to configure, unless the server uses the feature. @param {keyof FEATURES} feature */
export const notSetUp = (feature) =>
  !state.me.features[feature] &&
  say('off', `${FEATURES[feature][0]}: not set up.`, FEATURES[feature][2]);
