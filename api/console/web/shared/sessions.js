// Ends the sessions of a user.

import { UNVERSIONED, get, post } from '../lib/api.js';
import { ask } from '../ui/dialog.js';
import { toast } from '../ui/toast.js';

/** @param {string} id */
export const askEnd = (id) =>
  ask({
    title: `End all sessions of ${id}?`,
    effects: [
      ['kill', 'They are logged out everywhere at once.'],
      ['ok', 'They can log in again, and their devices keep working.'],
    ],
    cancel: 'Keep them',
    confirm: 'End all sessions',
    danger: true,
    async run() {
      // A session can outlive the record of its login, so those of an unknown id end too.
      const user = await get('users/{id}', { id }).catch(() => undefined);
      await post('users/{id}/revoke-sessions', { id, seen: UNVERSIONED });
      if (user?.sessions?.known === false) {
        throw new Error(`Halo knows no user ${id}. Check the spelling of the id.`);
      }
      toast(`${id} is logged out.`);
    },
  });
