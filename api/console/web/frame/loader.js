// Loads the page at the current address, and loads it again when its lists change.

import { currentRoute, href } from '../lib/address.js';
import { get, statusOf } from '../lib/api.js';
import { find } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { isOpen, pageAt } from '../lib/routes.js';
import { may, paint, state } from '../lib/state.js';
import { importPage } from '../pages/index.js';
import { closedPage, failedPage, loadingPage } from '../ui/states.js';

export const shown = {
  /** The address without its query. */
  place: '',
  /** The whole address for which `view` was loaded. */
  address: '',
  /** @type {View} */
  view: () => null,
  hasData: false,
  /** Why the last load failed. @type {unknown} */
  error: undefined,
  isLoading: false,
};

/** @type {string[]} */
let lists = [];
let pollMs = 0;
let pollTimer = 0;
/** The names that have changed since the last load began. */
const changed = new Set(['policy']);
let latest = 0;
let importFailed = false;
/** @type {Promise<Api['Me']>} */
let me;
/**
 * A large fleet changes all the time, so a page rests after a live reload for five times as long
 * as that took. Kills and the policy do not wait.
 */
let restTimer = 0;

/** The first record in one of these lists brings its feature into the menu. */
const FEATURE_LISTS = /** @type {const} */ ([
  ['resources', 'resources'],
  ['kinds', 'resources'],
  ['killswitch', 'kills'],
  ['devices', 'devices'],
  ['fleet', 'devices'],
  ['requests', 'requests'],
  ['effects', 'effects'],
  ['directory', 'directory'],
  ['revocations', 'credentials'],
]);

const meChanged = () =>
  changed.has('policy') ||
  FEATURE_LISTS.some(([list, feature]) => changed.has(list) && !state.me.features?.[feature]);

const countsChanged = () =>
  ['requests', 'killswitch', 'freeze', 'recovery'].some((name) => changed.has(name));

/** The menu's numbers are not worth a failed page. */
async function loadCounts() {
  const before = state.summary;
  const now = may('read') ? await get('summary').catch(() => before) : undefined;
  state.summary = now;
  if (!before || !now) return;
  /** @param {string} what */
  const tell = (what, from = 0, to = 0) =>
    from === to ? [] : [`${count(Math.abs(to - from), what)} ${to > from ? 'more' : 'fewer'}`];
  const news = [
    ...tell('request', before.requests?.pending, now.requests?.pending),
    ...tell('kill', before.kills.total, now.kills.total),
  ];
  if (news.length) find('#announcer')?.replaceChildren(news.join(', '));
  paint();
}

/** @param {Route} route @returns {Promise<PageModule>} */
async function moduleAt(route) {
  const page = pageAt(route);
  if (!page || !isOpen(page)) return { lists: [], load: async () => () => closedPage(page) };
  return importPage(page, route).catch(() => {
    importFailed = true;
    throw new Error('The server did not answer');
  });
}

/** @param {Route} route @param {() => boolean} isLatest */
async function viewAt(route, isLatest) {
  const needsMe = meChanged() || shown.error;
  const needsCounts = needsMe || countsChanged();
  changed.clear();
  if (needsMe) {
    state.policyStale = false;
    me = get('me');
  }
  state.me = await me;
  // A browser does not try a failed import again.
  if (importFailed) location.reload();
  const counts = needsCounts && loadCounts();
  const module = await moduleAt(route);
  if (isLatest()) ({ lists, pollMs = 0 } = module);
  return (await Promise.all([module.load(route), counts]))[0];
}

/** A later call overtakes an earlier one. */
export async function load(unasked = false) {
  const turn = ++latest;
  const isLatest = () => turn === latest;
  const route = currentRoute();
  const place = href(route.page, route.id);
  const hasData = shown.hasData && place === shown.place;
  /** @param {Partial<typeof shown>} result */
  const show = (result) => {
    if (isLatest()) Object.assign(shown, result);
    paint();
  };
  const start = performance.now();
  clearTimeout(pollTimer);
  clearTimeout(restTimer);
  restTimer = 0;
  state.unasked = unasked;
  show({ isLoading: true });
  const slow =
    place === shown.place
      ? 0
      : setTimeout(show, 300, { place: '', address: '', hasData, view: loadingPage });
  try {
    const view = await viewAt(route, isLatest);
    state.currentAt = Date.now();
    show({
      place,
      address: location.hash,
      view,
      hasData: true,
      error: undefined,
      isLoading: false,
    });
  } catch (error) {
    const keeps = hasData && statusOf(error) !== 404;
    const view = keeps ? shown.view : () => failedPage(route, error);
    show({ place, address: location.hash, view, hasData: keeps, error, isLoading: false });
  }
  clearTimeout(slow);
  if (!isLatest()) return;
  const took = performance.now() - start;
  if (pollMs) pollTimer = setTimeout(poll, Math.min(Math.max(pollMs, 10 * took), 30_000));
  if (unasked && hasData) restTimer = setTimeout(endRest, Math.min(5 * took, 5000));
  if (changed.size) noteChanges([]);
}

function poll() {
  if (document.hidden) pollTimer = setTimeout(poll, pollMs);
  else if (statusOf(shown.error) !== 401) load(true);
}

function endRest() {
  restTimer = 0;
  if (changed.size) noteChanges([]);
}

/** @param {string[]} names */
export function noteChanges(names) {
  names.forEach((name) => changed.add(name));
  const isUrgent = changed.has('policy') || changed.has('killswitch');
  if (shown.isLoading || (restTimer && !isUrgent)) return;
  if (meChanged() || lists.some((name) => changed.has(name))) {
    load(true);
    return;
  }
  if (countsChanged()) loadCounts();
  changed.clear();
  if (!shown.error) state.currentAt = Date.now();
}
