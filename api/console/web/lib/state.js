// The frame and all pages share this state.

export const state = {
  /** It is set before any page loads. */
  me: /** @type {Api['Me']} */ ({}),
  /** @type {Api['Summary'] | undefined} */
  summary: undefined,
  /**
   * `cut`: the server answers, but its stream does not arrive. `lost`: it does not answer.
   * @type {'connecting' | 'live' | 'cut' | 'lost'}
   */
  connection: 'connecting',
  /** The last time at which the page was known to be current. */
  currentAt: Date.now(),
  /** @type {number | undefined} */
  position: undefined,
  policyStale: false,
  /** Whether the page is loading because of a live change and not because the user asked. */
  unasked: false,
};

/** @typedef {'paint' | 'refresh' | 'unauthorized' | 'login'} Signal */
const signals = new EventTarget();

/** @param {Signal} name @param {() => void} listener */
export const on = (name, listener) => signals.addEventListener(name, () => listener());
/** @param {Signal} name @returns {void} */
export const signal = (name) => void signals.dispatchEvent(new Event(name));
/** Draws the page again from the data that it has. */
export const paint = () => signal('paint');
/** Loads the page's data again. */
export const refresh = () => signal('refresh');

/** Whoever reads some resources may `browse`. @param {string | undefined} permission */
export const may = (permission) =>
  permission === 'browse'
    ? state.me.grants.some(({ role }) => role !== 'auditor')
    : !permission || state.me.permissions.includes(permission);

/**
 * Reads a setting, and replaces it if `value` is given. A browser may forbid storage.
 * @param {'localStorage' | 'sessionStorage'} storage @param {string} name @param {string} [value]
 */
export function stored(storage, name, value) {
  try {
    const before = window[storage].getItem(`halo.${name}`);
    if (value !== undefined) window[storage].setItem(`halo.${name}`, value);
    return before;
  } catch {
    return null;
  }
}
