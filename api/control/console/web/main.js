// Starts the console: the login card, or the frame around the current page.

import { get } from './lib/api.js';
import { find, render } from './lib/dom.js';
import { follow, stopFollowing } from './lib/live.js';
import { load, noteChanges, shown } from './lib/loader.js';
import { on, paint, state, stored } from './lib/state.js';
import { frame, showRing } from './ui/frame.js';
import { onKey } from './ui/keyboard.js';
import { loginCard } from './ui/login.js';
import { failedStart } from './ui/states.js';

const app = find('#app') ?? document.body;
/** It replaces the frame while nobody is logged in. @type {View | undefined} */
let card;
let drawnPlace = '';

function content() {
  if (card) return card();
  return state.me.id ? frame() : Boolean(shown.error) && failedStart(shown.error);
}

function draw() {
  const focused = document.activeElement;
  render(app, content());
  showRing();
  const title = find('h1');
  document.title = title ? `${title.textContent} · Halo` : 'Halo';
  if (shown.place && shown.place !== drawnPlace) {
    if (drawnPlace) title?.focus({ preventScroll: true });
    scrollTo(0, history.state?.scrollY ?? 0);
    drawnPlace = shown.place;
  } else if (focused instanceof HTMLElement && focused !== document.activeElement) {
    (focused.isConnected ? focused : title)?.focus({ preventScroll: true });
  }
}

function closeOverlays() {
  document.querySelector('dialog')?.close();
  find(':popover-open')?.hidePopover();
}

/** @param {Api['LoginMethods']} methods */
function showLogin(methods) {
  stopFollowing();
  closeOverlays();
  find('#toasts')?.replaceChildren();
  card ??= loginCard(methods, Boolean(state.me.id));
  paint();
}

/** @param {Api['LoginMethods']} methods */
function start(methods) {
  if (!methods.loggedIn) return showLogin(methods);
  const wanted = stored('sessionStorage', 'address', '');
  if (wanted?.startsWith('#') && !location.hash) history.replaceState(null, '', wanted);
  on('unauthorized', () => showLogin(methods));
  on('refresh', () => card || load());
  addEventListener('hashchange', () => {
    closeOverlays();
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
