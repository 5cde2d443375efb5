// The banner of `./dev run --demo`, whose policy has this name as its `org`.

import { state } from '../lib/state.js';
import { say } from './parts.js';

export const demoBanner = () =>
  state.me.org === 'halo-demo' &&
  say(
    'none',
    'This is a demo.',
    'Halo is real; the company, its clusters and its traffic are made up. Change what you like.',
  );
