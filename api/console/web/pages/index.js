// A page's module loads when the page is first opened. The keys are the paths of `lib/routes.js`.

/** @type {PageImports} */
const LISTS = {
  '': () => import('./overview.js'),
  resources: () => import('./resources.js'),
  kinds: () => import('./kinds.js'),
  kills: () => import('./kills.js'),
  experiments: () => import('./experiments.js'),
  toggles: () => import('./toggles.js'),
  rollouts: () => import('./rollouts.js'),
  releases: () => import('./releases.js'),
  effects: () => import('./effects.js'),
  policy: () => import('./policy.js'),
  fleet: () => import('./devices.js'),
  users: () => import('./users.js'),
  directory: () => import('./directory.js'),
  budgets: () => import('./budgets.js'),
  approvals: () => import('./approvals.js'),
  tokens: () => import('./tokens.js'),
  revocations: () => import('./revocations.js'),
  audit: () => import('./audit.js'),
  sinks: () => import('./sinks.js'),
  replicas: () => import('./replicas.js'),
  streams: () => import('./streams.js'),
  kiosk: () => import('./home.js'),
  debug: () => import('./assignment.js'),
  cli: () => import('./cli_login.js'),
  features: () => import('./features.js'),
  transactions: () => import('./transaction.js'),
};

/** These show an address with an id. @type {PageImports} */
const DETAILS = {
  resources: () => import('./resource.js'),
  kinds: () => import('./kind.js'),
  experiments: () => import('./experiment.js'),
  toggles: () => import('./toggle.js'),
  rollouts: () => import('./rollout.js'),
  fleet: () => import('./device.js'),
  users: () => import('./user.js'),
  directory: () => import('./group.js'),
  budgets: () => import('./budget.js'),
  streams: () => import('./stream.js'),
};

/** @param {Page} page @param {Route} route */
export const importPage = ({ path }, { id }) => ((id && DETAILS[path]) || LISTS[path])();
