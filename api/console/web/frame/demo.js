// The banner of `./dev run --demo`, whose policy has this name as its `org`.

import { h } from '../lib/dom.js';
import { state } from '../lib/state.js';
import { icon } from '../ui/parts.js';

export const demoBanner = () =>
  state.me.org === 'halo-demo' &&
  h(
    'div.say',
    icon('halo'),
    h(
      'p',
      h('b', 'This is a demo.'),
      ' Halo is real, but the company and its traffic are made up.',
    ),
  );
