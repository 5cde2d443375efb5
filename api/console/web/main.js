// Starts the console: the login card, or the frame around the current page.

import { frame, showRing } from './frame/frame.js';
import { onKey } from './frame/keyboard.js';
import { load, noteChanges, shown } from './frame/loader.js';
import { loginCard } from './frame/login.js';
import { ROOT } from './lib/address.js';
import { get } from './lib/api.js';
import { find, render } from './lib/dom.js';
import { drafts, staysForDraft, unsavedDraft } from './lib/drafts.js';
import { follow, stopFollowing } from './lib/live.js';
import { on, paint, state, stored } from './lib/state.js';
import { watchPointer } from './lib/steady.js';
import { failedStart } from './ui/states.js';
import { closeFailures } from './ui/toast.js';

const app = find('#app') ?? document.body;
/** It replaces the frame while nobody is logged in. @type {View | undefined} */
let card;
let drawnPlace = '';
/** A tab that has logged in tells the others, where a draft may wait for that. */
const logins = new BroadcastChannel(`halo.logins${ROOT}`);

function content() {
  if (card) return card();
  return state.me.id ? frame() : Boolean(shown.error) && failedStart(shown.error);
}

function draw() {
  const focused = document.activeElement;
  const row = focused?.closest('main :is(tr, li)');
  render(app, content());
  showRing();
  const title = find('h1');
  document.title = title ? `${title.textContent} · Halo` : 'Halo';
  if (shown.place && shown.place !== drawnPlace) {
    if (drawnPlace) title?.focus({ preventScroll: true });
    scrollTo(0, history.state?.scrollY ?? 0);
    drawnPlace = shown.place;
  } else if (focused instanceof HTMLElement && focused !== document.activeElement) {
    // The focus never passes to another row or button, where Enter would act on something else.
    const heir = [focused, row, title].find((one) => one?.isConnected);
    if (heir === row) row?.setAttribute('tabindex', '-1');
    if (heir instanceof HTMLElement) heir.focus({ preventScroll: true });
  }
}

function closeOverlays() {
  document.querySelector('dialog')?.close();
  find(':popover-open')?.hidePopover();
}

/** @param {Api['LoginMethods']} methods */
function showLogin(methods) {
  stopFollowing();
  unsavedDraft()?.putAside();
  closeOverlays();
  find('#toasts')?.replaceChildren();
  card ??= loginCard(methods, Boolean(state.me.id));
  paint();
}

/** Returns to the draft that the end of a session interrupted, if its author has logged in. */
async function resume() {
  if (!card) return;
  const me = await get('me').catch(() => undefined);
  if (!me || !card) return;
  if (me.id !== state.me.id || !unsavedDraft()) {
    drafts.clear();
    location.reload();
    return;
  }
  card = undefined;
  follow(noteChanges);
  load();
  unsavedDraft()?.bringBack();
}

/** @param {Api['LoginMethods']} methods */
function start(methods) {
  if (!methods.loggedIn) return showLogin(methods);
  const wanted = stored('sessionStorage', 'address', '');
  if (wanted?.startsWith('#') && !location.hash) history.replaceState(null, '', wanted);
  on('unauthorized', () => showLogin(methods));
  on('refresh', () => card || load());
  on('login', resume);
  logins.onmessage = resume;
  logins.postMessage('login');
  watchPointer();
  addEventListener('hashchange', (event) => {
    if (!card && staysForDraft(event)) return;
    closeOverlays();
    closeFailures();
    if (!card) load();
  });
  addEventListener('keydown', (event) => card || onKey(event));
  // The Back button returns to the row that was clicked.
  addEventListener('click', () => history.replaceState({ scrollY }, ''));
  // This keeps texts such as "2 min ago" true. It asks the server nothing.
  setInterval(paint, 30_000);
  // The stream's first event loads the page, so that no change falls between the two.
  follow(noteChanges);
  setTimeout(() => card || shown.place || shown.isLoading || load(), 250);
}

document.documentElement.dataset.theme = stored('localStorage', 'theme') ?? 'system';
on('paint', draw);
get('/auth/methods').then(start, (error) => render(app, failedStart(error)));
