// The tabs that join the users who have devices with those of the SCIM directory.

import { href } from '../lib/address.js';
import { state } from '../lib/state.js';
import { tabs } from '../ui/filters.js';

/** @param {'devices' | 'users' | 'groups'} current @param {Api['DirectoryStatus']} [directory] */
export const userTabs = (current, directory) =>
  state.me.features.directory &&
  tabs('Lists of users', [
    { title: 'With a device', address: href('users'), isCurrent: current === 'devices' },
    {
      title: 'From the identity provider',
      address: href('directory'),
      isCurrent: current === 'users',
      total: directory?.users,
    },
    {
      title: 'Groups',
      address: href('directory', '', { tab: 'groups' }),
      isCurrent: current === 'groups',
      total: directory?.groups,
    },
  ]);
