// Every page, in the groups of the menu. `pages/index.js` has their modules.

import { may, state } from './state.js';

/** @type {{title: string, pages: Page[]}[]} */
const GROUPS = [
  {
    title: '',
    pages: [
      { path: '', title: 'Overview', key: 'o', needs: 'browse' },
      { path: 'resources', title: 'Resources', key: 'r', needs: 'browse', feature: 'resources' },
      {
        path: 'kinds',
        tabOf: 'resources',
        title: 'Kinds',
        key: 'w',
        needs: 'browse',
        feature: 'resources',
      },
    ],
  },
  {
    title: 'Delivery',
    pages: [
      { path: 'kills', title: 'Kill switches', key: 'k', needs: 'read', feature: 'kills' },
      {
        path: 'experiments',
        title: 'Experiments',
        key: 'e',
        needs: 'read',
        needsPolicy: true,
        feature: 'experiments',
      },
      {
        path: 'toggles',
        title: 'Toggles',
        key: 't',
        needs: 'read',
        needsPolicy: true,
        feature: 'toggles',
      },
      {
        path: 'rollouts',
        title: 'Rollouts',
        key: 'l',
        needs: 'read',
        needsPolicy: true,
        feature: 'rollouts',
      },
      {
        path: 'releases',
        title: 'Releases',
        key: 's',
        needs: 'read',
        needsPolicy: true,
        feature: 'releases',
      },
      { path: 'effects', title: 'PRs and messages', key: 'f', needs: 'read', feature: 'effects' },
      {
        path: 'policy',
        title: 'Policy',
        key: 'p',
        needs: 'read',
        needsPolicy: true,
        feature: 'policy',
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
      },
      { path: 'users', title: 'Users', key: 'u', needs: 'read', feature: 'devices' },
      {
        path: 'directory',
        tabOf: 'users',
        title: 'Directory',
        key: 'y',
        needs: 'read',
        feature: 'directory',
      },
      {
        path: 'budgets',
        title: 'Budgets',
        key: 'b',
        needs: 'read',
        needsPolicy: true,
        feature: 'budgets',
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
      },
      { path: 'tokens', title: 'Service tokens', key: 'n', needs: 'admin' },
      {
        path: 'revocations',
        title: 'Revoked credentials',
        key: 'v',
        needs: 'admin',
        feature: 'credentials',
      },
      { path: 'audit', title: 'Audit log', key: 'a', needs: 'audit' },
      { path: 'sinks', title: 'Audit export', key: 'x', needs: 'audit', feature: 'auditExport' },
    ],
  },
  {
    title: 'Engine',
    pages: [
      { path: 'replicas', title: 'Replicas', key: 'c', needs: 'admin' },
      { path: 'streams', title: 'Streams', key: 'm', needs: 'admin' },
    ],
  },
  {
    title: 'Personal',
    pages: [
      { path: 'kiosk', title: 'My tools', key: 'h', feature: 'devices' },
      { path: 'debug', title: 'My assignment', key: 'i', needsPolicy: true, feature: 'policy' },
    ],
  },
];

/** The menu leaves these out. @type {Page[]} */
const UNLISTED = [
  { path: 'cli', title: 'Command line', key: '' },
  { path: 'features', title: 'Features', key: '', needs: 'read' },
  { path: 'transactions', title: 'Transactions', key: '', needs: 'admin' },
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
