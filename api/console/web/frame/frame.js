// The menu, the top bar and the notices around every page.

import { currentRoute, href } from '../lib/address.js';
import { UNVERSIONED, post } from '../lib/api.js';
import { find, h } from '../lib/dom.js';
import { capital, clock, count, grantText, number } from '../lib/format.js';
import { mayOpen, menu, pageAt } from '../lib/routes.js';
import { may, signal, state, stored } from '../lib/state.js';
import { isWaiting, showWaiting, steady } from '../lib/steady.js';
import { action } from '../ui/buttons.js';
import { icon, link, note, quote, say, status, time } from '../ui/parts.js';
import { brand, explain, tryAgain } from '../ui/states.js';
import { toastFailure } from '../ui/toast.js';
import { demoBanner } from './demo.js';
import { showKeys } from './keyboard.js';
import { shown } from './loader.js';
import { search } from './search.js';

const root = document.documentElement;

const isStale = () =>
  ['cut', 'lost'].includes(state.connection) || (shown.hasData && Boolean(shown.error));

/** Opens the ring in the corner and in the tab while the page is stale. */
export function showRing() {
  const stale = root.toggleAttribute('data-stale', isStale());
  const stroke = stale ? '"%23c98a1b" stroke-dasharray="31 10"' : '"%232b87b8"';
  const image =
    'data:image/svg+xml,<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 18 18">' +
    `<circle cx="9" cy="9" r="6.5" fill="none" stroke-width="3" stroke=${stroke}/></svg>`;
  const tab = find('link[rel=icon]');
  if (tab?.getAttribute('href') !== image) tab?.setAttribute('href', image);
}

/** @param {Page} page */
function badge({ path }) {
  const { kills, requests } = state.summary ?? {};
  if (path === 'kills' && kills?.total) {
    return h('b.bad', number(kills.total), h('span.hide', ' killed'));
  }
  return path === 'approvals' && requests?.pending
    ? h('b', number(requests.pending), h('span.hide', ' pending'))
    : null;
}

function navigation() {
  const current = pageAt(currentRoute());
  /** @param {Page} page */
  const item = (page) =>
    h(
      'li',
      h(
        'a',
        {
          href: href(page.path),
          'aria-current': page.path === (current?.tabOf ?? current?.path) && 'page',
        },
        page.title,
        badge(page),
      ),
    );
  const onclick = () => find('#nav:popover-open')?.hidePopover();
  return h(
    'nav.nav',
    { id: 'nav', popover: '', 'aria-label': 'Pages', onclick },
    brand(state.me.org),
    menu().map(({ title, pages }) => [
      title && h('p.group', { 'aria-hidden': true }, title),
      h('ul', { 'aria-label': title || undefined }, pages.map(item)),
    ]),
  );
}

/** @param {string} theme */
function themeChoice(theme) {
  const onchange = () => {
    root.dataset.theme = theme;
    stored('localStorage', 'theme', theme);
  };
  const checked = root.dataset.theme === theme;
  return h(
    'label',
    h('input', { type: 'radio', name: 'theme', checked, onchange }),
    ` ${capital(theme)}`,
  );
}

const logOut = () =>
  post('/auth/logout', { seen: UNVERSIONED }).then(
    () => signal('unauthorized'),
    (error) => toastFailure(error, 'You are still logged in.'),
  );

function userMenu() {
  const { id, grants, devInsecure } = state.me;
  return [
    h('button.who', { popovertarget: 'me' }, h('bdi', id.split('@')[0]), icon('down')),
    h(
      'div.menu.float',
      { id: 'me', popover: '' },
      h(
        'div',
        h('b', id),
        grants.length ? grants.map((one) => note(capital(grantText(one)))) : note('No role'),
      ),
      h('fieldset', { 'aria-label': 'Colours' }, ['system', 'light', 'dark'].map(themeChoice)),
      may('read') && h('div', link('#/features', 'Features of this server')),
      h('div.wide', h('button.link', { onclick: showKeys }, 'Show keyboard shortcuts')),
      !devInsecure && h('div', h('button.link', { onclick: logOut }, 'Log out everywhere')),
    ),
  ];
}

function connection() {
  if (isStale()) return status('warn', 'Stale', h('span.wide', ` since ${clock(state.currentAt)}`));
  if (currentRoute().query.as_of) return status('warn', 'Not live');
  if (state.connection !== 'live') return status('none', 'Connecting');
  const { position } = state;
  if (!position) return status('ok', 'Live');
  const words = `transaction ${number(position)}`;
  const newest = mayOpen('transactions') ? link(`#/transactions/${position}`, words) : words;
  return status('ok', 'Live', h('span.wide', ', ', newest));
}

function notice() {
  const from = `This page was last updated at ${clock(state.currentAt)}.`;
  if (!shown.hasData) return null;
  if (state.connection === 'lost') {
    return say('warn', from, 'The connection is lost. The page is read-only until it reconnects.');
  }
  if (isStale()) {
    return say('warn', from, explain(shown.error ?? 'Live updates do not arrive', tryAgain()));
  }
  if (state.policyStale && may('read')) {
    return say(
      'warn',
      'The newest policy does not load.',
      'The last good one stays in force. ',
      h('code', 'halo policy check'),
      ' names the cause.',
    );
  }
  return (
    state.me.devInsecure &&
    say('warn', 'Authentication is off.', 'Everyone who reaches this server acts as you.')
  );
}

function lossBanner() {
  const loss = state.summary?.lostHistory;
  if (!loss?.open) return null;
  return say(
    'bad',
    'The database has lost writes.',
    loss.denials === 'reapplied'
      ? 'The kills and revocations that Halo had seen are in force again. '
      : 'Kills and revocations among them are not in force. ',
    loss.writes > 0 && `The list of lost writes has ${count(loss.writes, 'entry', 'entries')}. `,
    'An admin applies or dismisses them with ',
    h('code', 'halo recover'),
    '.',
  );
}

const askLift = async () => (await import('../shared/freezes.js')).askLiftPresent();

function freezeBanner() {
  const now = Date.now();
  const holding = (state.summary?.freezes ?? []).filter(
    ({ from, until }) => !(from && Date.parse(from) > now) && !(until && Date.parse(until) <= now),
  );
  return (
    holding.length > 0 &&
    say(
      'warn',
      'Rollouts and experiments are frozen.',
      'Kills, pauses and rollbacks still work, and so do changes to resources.',
      holding.map(({ name, reason, rings, until }) =>
        note(
          `${name}${rings?.length ? ` in ${rings.join(', ')}` : ''}: `,
          quote(reason),
          until && [' until ', time(until, (at) => new Date(at).toLocaleString())],
          name === 'incident' &&
            may('admin') && [' ', action('Lift it…', askLift, { look: 'link' })],
        ),
      ),
    )
  );
}

/** @param {import('../lib/steady.js').Content} content */
const layOut = ({ notices, view }) => [
  h('div', { role: 'status' }, notices),
  h('div', { key: shown.place }, view()),
];

function page() {
  const notices = [demoBanner(), notice(), lossBanner(), freezeBanner()];
  const children = steady({ address: shown.address, notices, view: shown.view }, layOut);
  return [
    h(
      'section.outdated',
      { 'aria-label': 'Updates', 'aria-live': 'polite' },
      isWaiting() && h('button.btn.go', { onclick: showWaiting }, 'This page has changed. Show it'),
    ),
    h('main.page', { 'aria-busy': shown.isLoading && !state.unasked }, children),
  ];
}

export const frame = () =>
  h(
    'div.frame',
    h('button.skip.float', { onclick: () => find('h1')?.focus() }, 'Skip to the page'),
    h('div.side', navigation()),
    h(
      'div',
      h(
        'header.top',
        h('button.unfold', { popovertarget: 'nav' }, 'Menu'),
        may('browse') && search(),
        h('p.live', connection()),
        userMenu(),
      ),
      page(),
    ),
  );
