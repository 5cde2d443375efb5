// Every page, in the groups of the menu. A page's code loads when it is first opened.

import { may, state } from './state.js';

/** @type {Page[][]} */
const GROUPS = [
  [
    {
      path: '',
      title: 'Overview',
      key: 'o',
      needs: 'read',
      list: () => import('../pages/overview.js'),
    },
    { path: 'kiosk', title: 'Home', key: 'h', list: () => import('../pages/home.js') },
    {
      path: 'debug',
      title: 'Assignment',
      key: 'i',
      needsPolicy: true,
      list: () => import('../pages/assignment.js'),
    },
  ],
  [
    {
      path: 'kills',
      title: 'Kill switches',
      key: 'k',
      needs: 'read',
      list: () => import('../pages/kills.js'),
    },
    {
      path: 'experiments',
      title: 'Experiments',
      key: 'e',
      needs: 'read',
      needsPolicy: true,
      list: () => import('../pages/experiments.js'),
      detail: () => import('../pages/experiment.js'),
    },
    {
      path: 'toggles',
      title: 'Toggles',
      key: 't',
      needs: 'read',
      needsPolicy: true,
      list: () => import('../pages/toggles.js'),
      detail: () => import('../pages/toggle.js'),
    },
    {
      path: 'rollouts',
      title: 'Rollouts',
      key: 'l',
      needs: 'read',
      needsPolicy: true,
      list: () => import('../pages/rollouts.js'),
      detail: () => import('../pages/rollout.js'),
    },
    {
      path: 'effects',
      title: 'Effects',
      key: 'f',
      needs: 'read',
      needsPolicy: true,
      list: () => import('../pages/effects.js'),
    },
  ],
  [
    {
      path: 'fleet',
      detailPath: 'devices',
      title: 'Devices',
      key: 'd',
      needs: 'read',
      list: () => import('../pages/fleet.js'),
      detail: () => import('../pages/device.js'),
    },
    {
      path: 'releases',
      title: 'Releases',
      key: 's',
      needs: 'read',
      needsPolicy: true,
      list: () => import('../pages/releases.js'),
    },
    {
      path: 'resources',
      title: 'Resources',
      key: 'r',
      needs: 'read',
      list: () => import('../pages/resources.js'),
      detail: () => import('../pages/resource.js'),
    },
  ],
  [
    {
      path: 'approvals',
      title: 'Requests',
      key: 'q',
      needs: 'approve',
      needsPolicy: true,
      list: () => import('../pages/approvals.js'),
    },
    {
      path: 'users',
      title: 'People',
      key: 'u',
      needs: 'read',
      list: () => import('../pages/users.js'),
      detail: () => import('../pages/user.js'),
    },
    {
      path: 'directory',
      title: 'Directory',
      key: 'y',
      needs: 'read',
      list: () => import('../pages/directory.js'),
      detail: () => import('../pages/group.js'),
    },
    {
      path: 'revocations',
      title: 'Revocations',
      key: 'v',
      needs: 'admin',
      list: () => import('../pages/revocations.js'),
    },
    {
      path: 'tokens',
      title: 'Service tokens',
      key: 'n',
      needs: 'admin',
      list: () => import('../pages/tokens.js'),
    },
    {
      path: 'budgets',
      title: 'Budgets',
      key: 'b',
      needs: 'read',
      needsPolicy: true,
      list: () => import('../pages/budgets.js'),
      detail: () => import('../pages/budget.js'),
    },
    {
      path: 'policy',
      title: 'Policy',
      key: 'p',
      needs: 'read',
      needsPolicy: true,
      list: () => import('../pages/policy.js'),
    },
    {
      path: 'audit',
      title: 'Audit log',
      key: 'a',
      needs: 'audit',
      list: () => import('../pages/audit.js'),
    },
    {
      path: 'sinks',
      title: 'Audit export',
      key: 'x',
      needs: 'audit',
      list: () => import('../pages/sinks.js'),
    },
  ],
  [
    {
      path: 'replicas',
      title: 'Replicas',
      key: 'c',
      needs: 'admin',
      list: () => import('../pages/replicas.js'),
    },
    {
      path: 'streams',
      title: 'Streams',
      key: 'm',
      needs: 'admin',
      list: () => import('../pages/streams.js'),
      detail: () => import('../pages/stream.js'),
    },
  ],
];

/** The menu leaves these out. @type {Page[]} */
const UNLISTED = [
  { path: 'cli', title: 'Command line', key: '', list: () => import('../pages/cli_login.js') },
  {
    path: 'transactions',
    title: 'Transactions',
    key: '',
    needs: 'admin',
    list: () => import('../pages/transaction.js'),
  },
];

/** @param {Page} page */
export const isOpen = (page) => may(page.needs) && (!page.needsPolicy || state.me.features.policy);

export const menu = () => GROUPS.map((pages) => pages.filter(isOpen)).filter((g) => g.length);

/** @param {Route} route */
export function pageAt(route) {
  const path = route.page || (may('read') ? '' : 'kiosk');
  const pages = [...GROUPS.flat(), ...UNLISTED];
  return pages.find((page) => page.path === path || page.detailPath === path);
}
