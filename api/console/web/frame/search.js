// The search field of the top bar.

import { href } from '../lib/address.js';
import { get } from '../lib/api.js';
import { find, h, inputOf } from '../lib/dom.js';
import { tenantText } from '../lib/format.js';
import { may, paint, state } from '../lib/state.js';
import { icon } from '../ui/parts.js';
import { explain } from '../ui/states.js';

let typed = '';
/** @typedef {Api['SearchResult'] & {owner?: string}} Result */
/** @type {{q: string, results: Result[], complete?: boolean, error?: unknown} | undefined} */
let found;
let selected = 0;
let timer = 0;

/** Only their owners tell children of one name apart. @param {string} q */
async function readResults(q) {
  let { results, complete } = await get('search', { q });
  if (!results.length && /[/(]/.test(q)) {
    ({ results, complete } = await (
      await import('../shared/resource_search.js')
    ).findByFullName(q));
  }
  const ids = results.filter(({ type }) => type === 'resource').map(({ id }) => id);
  if (!ids.length) return { results, complete };
  const { loadOwners, ownerPath, readByIds } = await import('../shared/resource_owners.js');
  const resources = await readByIds(ids);
  const owners = await loadOwners(resources);
  const paths = new Map(resources.map((one) => [one.id, ownerPath(one, owners)]));
  return { complete, results: results.map((one) => ({ ...one, owner: paths.get(one.id) })) };
}

async function lookUp() {
  const q = typed;
  const answer = q && (await readResults(q).catch((error) => ({ results: [], error })));
  if (q !== typed) return;
  found = answer ? { q, ...answer } : undefined;
  selected = 0;
  paint();
}

/** @param {Event} event */
function oninput(event) {
  typed = inputOf(event).value.trim();
  clearTimeout(timer);
  timer = setTimeout(lookUp, 120);
}

/** @param {Event} event */
function onblur(event) {
  inputOf(event).value = '';
  oninput(event);
}

/** @param {Api['SearchResult']} result */
function open({ type, id, name }) {
  find('#search')?.blur();
  location.hash = id ? href(`${type}s`, id) : href('fleet', '', { q: name });
}

/** @param {KeyboardEvent} event */
async function onkeydown(event) {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step && found?.results.length) {
    event.preventDefault();
    selected = (selected + step + found.results.length) % found.results.length;
    paint();
    find(`#found-${selected}`)?.scrollIntoView({ block: 'nearest' });
  } else if (event.key === 'Escape') {
    inputOf(event).blur();
  } else if (event.key === 'Enter' && !event.isComposing) {
    if (found?.q !== typed) await lookUp();
    if (found?.results[selected]) open(found.results[selected]);
  }
}

/** @param {Result} result @param {number} i */
function option(result, i) {
  const { name, type, detail, tenancy, owner } = result;
  const start = name.toLowerCase().indexOf(typed.toLowerCase());
  const end = start + typed.length;
  return h(
    'li',
    {
      id: `found-${i}`,
      role: 'option',
      'aria-selected': i === selected,
      onclick: () => open(result),
    },
    h(
      'bdi',
      start < 0 ? name : [name.slice(0, start), h('mark', name.slice(start, end)), name.slice(end)],
    ),
    h(
      'small',
      type,
      detail && [', ', h('bdi', detail)],
      owner && ` of ${owner}`,
      tenancy && `, ${tenantText(tenancy)}`,
    ),
  );
}

function placeholder() {
  if (!may('read')) return 'Search resources';
  const { resources, devices, experiments } = state.me.features;
  const nouns = [
    resources && 'resources',
    devices && 'devices, users',
    experiments && 'experiments',
  ];
  return `Search ${nouns.filter(Boolean).join(', ')}`;
}

export function search() {
  const hasResults = Boolean(found?.results.length);
  return h(
    'div.search',
    { role: 'search' },
    icon('find'),
    h('input', {
      id: 'search',
      role: 'combobox',
      placeholder: placeholder(),
      autocomplete: 'off',
      maxlength: 128,
      oninput,
      onkeydown,
      onblur,
      'aria-label': 'Search',
      'aria-expanded': String(hasResults),
      'aria-controls': hasResults && 'found',
      'aria-activedescendant': hasResults && `found-${selected}`,
    }),
    h('kbd.wide', '/'),
    found &&
      h(
        'div.found.float',
        { onmousedown: (event) => event.preventDefault() },
        hasResults
          ? h(
              'ul',
              { id: 'found', role: 'listbox', 'aria-label': 'Matches' },
              found.results.map(option),
            )
          : h('p.soft', { role: 'status' }, explain(found.error ?? 'Nothing has that name')),
        found.complete === false && h('p.soft', 'More names match. These are the closest.'),
      ),
  );
}
