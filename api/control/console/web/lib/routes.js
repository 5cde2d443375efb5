// Every page, in the groups of the menu. A page's code loads when it is first opened.

import { may, state } from './state.js';

/** @type {{title: string, pages: Page[]}[]} */
const GROUPS = [
  {
    title: '',
    pages: [
      {
        path: '',
        title: 'Overview',
        key: 'o',
        needs: 'browse',
        list: () => import('../pages/overview.js'),
      },
      {
        path: 'resources',
        title: 'Resources',
        key: 'r',
        needs: 'browse',
        feature: 'resources',
        list: () => import('../pages/resources.js'),
        detail: () => import('../pages/resource.js'),
      },
      {
        path: 'kinds',
        tabOf: 'resources',
        title: 'Kinds',
        key: 'w',
        needs: 'browse',
        feature: 'resources',
        list: () => import('../pages/kinds.js'),
        detail: () => import('../pages/kind.js'),
      },
    ],
  },
  {
    title: 'Delivery',
    pages: [
      {
        path: 'kills',
        title: 'Kill switches',
        key: 'k',
        needs: 'read',
        feature: 'kills',
        list: () => import('../pages/kills.js'),
      },
      {
        path: 'experiments',
        title: 'Experiments',
        key: 'e',
        needs: 'read',
        needsPolicy: true,
        feature: 'experiments',
        list: () => import('../pages/experiments.js'),
        detail: () => import('../pages/experiment.js'),
      },
      {
        path: 'toggles',
        title: 'Toggles',
        key: 't',
        needs: 'read',
        needsPolicy: true,
        feature: 'toggles',
        list: () => import('../pages/toggles.js'),
        detail: () => import('../pages/toggle.js'),
      },
      {
        path: 'rollouts',
        title: 'Rollouts',
        key: 'l',
        needs: 'read',
        needsPolicy: true,
        feature: 'rollouts',
        list: () => import('../pages/rollouts.js'),
        detail: () => import('../pages/rollout.js'),
      },
      {
        path: 'releases',
        title: 'Releases',
        key: 's',
        needs: 'read',
        needsPolicy: true,
        feature: 'releases',
        list: () => import('../pages/releases.js'),
      },
      {
        path: 'effects',
        title: 'PRs and messages',
        key: 'f',
        needs: 'read',
        feature: 'effects',
        list: () => import('../pages/effects.js'),
      },
      {
        path: 'policy',
        title: 'Policy',
        key: 'p',
        needs: 'read',
        needsPolicy: true,
        feature: 'policy',
        list: () => import('../pages/policy.js'),
      },
    ],
  },
  {
    title: 'Organisation',
    pages: [
      {
        path: 'fleet',
        detailPath: 'devices',
        title: 'Devices',
        key: 'd',
        needs: 'read',
        feature: 'devices',
        list: () => import('../pages/fleet.js'),
        detail: () => import('../pages/device.js'),
      },
      {
        path: 'users',
        title: 'Users',
        key: 'u',
        needs: 'read',
        feature: 'devices',
        list: () => import('../pages/users.js'),
        detail: () => import('../pages/user.js'),
      },
      {
        path: 'directory',
        tabOf: 'users',
        title: 'Directory',
        key: 'y',
        needs: 'read',
        feature: 'directory',
        list: () => import('../pages/directory.js'),
        detail: () => import('../pages/group.js'),
      },
      {
        path: 'budgets',
        title: 'Budgets',
        key: 'b',
        needs: 'read',
        needsPolicy: true,
        feature: 'budgets',
        list: () => import('../pages/budgets.js'),
        detail: () => import('../pages/budget.js'),
      },
    ],
  },
  {
    title: 'Security',
    pages: [
      {
        path: 'approvals',
        title: 'Access requests',
        key: 'q',
        needs: 'approve',
        needsPolicy: true,
        feature: 'requests',
        list: () => import('../pages/approvals.js'),
      },
      {
        path: 'tokens',
        title: 'Service tokens',
        key: 'n',
        needs: 'admin',
        list: () => import('../pages/tokens.js'),
      },
      {
        path: 'revocations',
        title: 'Revoked credentials',
        key: 'v',
        needs: 'admin',
        feature: 'credentials',
        list: () => import('../pages/revocations.js'),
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
        feature: 'auditExport',
        list: () => import('../pages/sinks.js'),
      },
    ],
  },
  {
    title: 'Engine',
    pages: [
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
  },
  {
    title: 'Personal',
    pages: [
      {
        path: 'kiosk',
        title: 'My tools',
        key: 'h',
        feature: 'devices',
        list: () => import('../pages/home.js'),
      },
      {
        path: 'debug',
        title: 'My assignment',
        key: 'i',
        needsPolicy: true,
        feature: 'policy',
        list: () => import('../pages/assignment.js'),
      },
    ],
  },
];

/** The menu leaves these out. @type {Page[]} */
const UNLISTED = [
  { path: 'cli', title: 'Command line', key: '', list: () => import('../pages/cli_login.js') },
  {
    path: 'features',
    title: 'Features',
    key: '',
    needs: 'read',
    list: () => import('../pages/features.js'),
  },
  {
    path: 'transactions',
    title: 'Transactions',
    key: '',
    needs: 'admin',
    list: () => import('../pages/transaction.js'),
  },
];

const LISTED = GROUPS.flatMap((group) => group.pages);

/** @param {Page} page */
const isInUse = ({ feature }) => !feature || state.me.features[feature];

/** Data that a server keeps from a time with a policy stays readable. @param {Page} page */
export const isOpen = (page) =>
  may(page.needs) &&
  (!page.needsPolicy || state.me.features.policy || Boolean(page.feature && isInUse(page)));

/** Returns the pages that the user may open and the server uses. */
export const offered = () => LISTED.filter((page) => isOpen(page) && isInUse(page));

export function menu() {
  const paths = new Set(offered().map((page) => page.tabOf ?? page.path));
  return GROUPS.map(({ title, pages }) => ({
    title,
    pages: pages.filter((page) => paths.has(page.path)),
  })).filter(({ pages }) => pages.length);
}

/** @param {Pick<Route, 'page'>} route */
export function pageAt(route) {
  const path = route.page || (may('browse') ? '' : 'kiosk');
  return [...LISTED, ...UNLISTED].find((page) => page.path === path || page.detailPath === path);
}

/** @param {string} path */
export function mayOpen(path) {
  const page = pageAt({ page: path });
  return Boolean(page && isOpen(page));
}
