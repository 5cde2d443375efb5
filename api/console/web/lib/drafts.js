// Guards the text in an open dialog. It stays in the dialog's own fields and is never stored,
// because it can hold secrets, and because it belongs to the version that the dialog shows.

/**
 * @typedef {object} Draft
 * @property {() => boolean} isUnsaved
 * @property {(leave: () => void) => void} askToDiscard `leave` runs if the user agrees.
 * @property {() => void} putAside It takes the dialog off the screen.
 * @property {() => void} bringBack
 */

/** Each dialog is in here from when it opens until it is closed for good. @type {Set<Draft>} */
export const drafts = new Set();

export const unsavedDraft = () => [...drafts].find((draft) => draft.isUnsaved());

/** Returns to the dialog's page and asks, if a draft is open. @param {HashChangeEvent} event */
export function staysForDraft({ oldURL }) {
  const draft = unsavedDraft();
  if (!draft) return false;
  history.pushState({ scrollY }, '', oldURL);
  draft.askToDiscard(() => history.back());
  return true;
}

addEventListener('beforeunload', (event) => {
  if (unsavedDraft()) event.preventDefault();
});
