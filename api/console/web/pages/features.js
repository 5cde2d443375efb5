// Features: what this server uses, and how to turn on the rest.

import { mayOpen } from '../lib/routes.js';
import { state } from '../lib/state.js';
import { FEATURES } from '../shared/features.js';
import { head, link, status } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @type {string[]} */
export const lists = [];

export async function load() {
  const all = Object.entries(FEATURES).map(([name, [title, page, advice]]) => ({
    title,
    page,
    advice,
    isOn: state.me.features[/** @type {Feature} */ (name)],
  }));
  return () => [
    head('Features', 'A feature appears in the menu once it is configured or has data.'),
    table(all, [
      {
        title: 'Feature',
        look: 'word',
        cell: ({ title, page }) => (mayOpen(page) ? link(`#/${page}`, title) : title),
      },
      {
        title: 'State',
        look: 'state',
        cell: ({ isOn }) => (isOn ? status('ok', 'On') : status('off', 'Not set up')),
      },
      all.some(({ isOn }) => !isOn) && {
        title: 'How to turn it on',
        look: 'prose',
        cell: ({ isOn, advice }) => !isOn && advice,
      },
    ]),
  ];
}
