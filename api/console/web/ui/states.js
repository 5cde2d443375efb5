// These views replace a page that is loading, has failed or is closed to the user.

import { ApiError, statusOf } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { sentence } from '../lib/format.js';
import { pageAt } from '../lib/routes.js';
import { may, refresh } from '../lib/state.js';
import { empty, head, icon, link, note, say, withCommands } from './parts.js';

const ROLES = {
  browse: 'viewer',
  read: 'viewer',
  approve: 'approver',
  audit: 'auditor',
  admin: 'admin',
};

/** @param {unknown} error @param {Child[]} advice */
export const explain = (error, ...advice) => [
  withCommands(sentence(error instanceof Error ? error.message : String(error))),
  ' ',
  advice,
  error instanceof ApiError && error.requestId && note(`Request ${error.requestId}`),
];

export const tryAgain = (onclick = refresh) => h('button.link', { onclick }, 'Try again');

/** @param {string} [org] */
export const brand = (org) => h('div.brand', icon('halo'), h('b', 'Halo'), h('small', org));

export const loadingPage = () =>
  h('div.wait', { role: 'status', 'aria-label': 'Loading' }, h('i'), h('i'), h('i'));

/** @param {Page | undefined} page */
export function closedPage(page) {
  if (!page) {
    return [
      head('Not found'),
      empty('No page has this address.', link('#/', 'Go to the first page')),
    ];
  }
  return [
    head(page.title),
    page.needs && !may(page.needs)
      ? empty(
          `This page needs the role ${ROLES[page.needs]}.`,
          may('browse') && !may('read') && 'A team’s grant covers only resources. ',
          'Ask an administrator for the role, and then log in again.',
        )
      : empty(
          'This page needs a policy.',
          'Start the server with ',
          h('code', '--policy-dir'),
          '.',
        ),
  ];
}

/** @param {Route} route @param {unknown} error */
export function failedPage(route, error) {
  const { title, path } = pageAt(route) ?? { title: 'This page', path: '' };
  return [
    head(title),
    route.id && statusOf(error) === 404
      ? empty([h('bdi', route.id), ' was not found.'], link(`#/${path}`, 'Go back to the list'))
      : say(
          'bad',
          `${title} could not be loaded.`,
          explain(error, 'Kills and revocations stay in force. ', tryAgain()),
        ),
  ];
}

/** @param {unknown} error */
export const failedStart = (error) =>
  h(
    'main.card.stack',
    brand(),
    h('h1', 'The console could not start'),
    h(
      'p',
      explain(
        error,
        'The server’s log names the cause. ',
        tryAgain(() => location.reload()),
      ),
    ),
  );
