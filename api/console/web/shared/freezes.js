// Sets and lifts the incident freeze.

import { UNVERSIONED, get, post } from '../lib/api.js';
import { may } from '../lib/state.js';
import { action } from '../ui/buttons.js';
import { ask } from '../ui/dialog.js';
import { quote, time } from '../ui/parts.js';
import { toast } from '../ui/toast.js';

const ALREADY_LIFTED = 'Somebody else has already lifted the freeze.';

const askFreeze = () =>
  ask({
    title: 'Freeze rollouts and experiments?',
    effects: [
      ['warn', 'No rollout advances, and nobody can propose to start or end an experiment.'],
      ['ok', 'Kills, pauses and rollbacks still work.'],
      ['ok', 'Resources and kinds can still be changed, and adapters keep working.'],
      ['busy', 'The freeze holds in all rings until an admin lifts it.'],
    ],
    reason: 'Shown with the freeze',
    cancel: 'Cancel',
    confirm: 'Freeze rollouts',
    danger: true,
    async run({ reason }) {
      const { changed } = await post('freeze', { seen: UNVERSIONED }, { frozen: true, reason });
      toast(
        changed ? 'Rollouts and experiments are frozen.' : 'Somebody else has already frozen them.',
      );
    },
  });

/** @param {NonNullable<Api['Freezes']['incident']>} incident */
const askLift = ({ by, since, reason: why }) =>
  ask({
    title: 'Lift the incident freeze?',
    effects: [
      ['off', [by && [`${by} set it `, time(since), ': '], quote(why)]],
      ['warn', 'Rollouts and experiments move on, unless the policy has a freeze for this time.'],
    ],
    reason: 'The audit log keeps this',
    cancel: 'Keep the freeze',
    confirm: 'Lift the freeze',
    async run({ reason }) {
      // A freeze whose record cannot be read has no time.
      const seen = since ? `"${since}"` : UNVERSIONED;
      const { changed } = await post('freeze', { seen }, { frozen: false, reason });
      toast(changed ? 'The freeze is lifted.' : ALREADY_LIFTED);
    },
  });

/** The banner knows neither who set the freeze nor its version. */
export async function askLiftPresent() {
  const { incident } = await get('freeze');
  if (incident) askLift(incident);
  else toast(ALREADY_LIFTED);
}

/** Only those who may change the freeze need it. A page stays readable without it. */
export const loadFreezes = () => (may('admin') ? get('freeze').catch(() => undefined) : undefined);

/** @param {Api['Freezes'] | undefined} freezes */
export function freezeButton(freezes) {
  const incident = freezes?.incident;
  return incident
    ? action('Lift the freeze…', () => askLift(incident))
    : may('admin') && action('Freeze rollouts…', askFreeze, { look: 'bad' });
}
