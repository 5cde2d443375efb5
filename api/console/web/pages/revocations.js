// Revocations of workload and agent credentials.

import { get } from '../lib/api.js';
import { notSetUp } from '../shared/features.js';
import { askRevocation, revocationKey, revocationRows } from '../shared/revocations.js';
import { action } from '../ui/buttons.js';
import { filters, matches, noMatch, sortedBy, textFilter } from '../ui/filters.js';
import { pageThrough, paged } from '../ui/paging.js';
import { head } from '../ui/parts.js';

export const lists = ['revocations'];

/** @param {Route} route */
export async function load({ query: { q } }) {
  const { revocations } = await get('revocations');
  const found = revocations.filter((one) => matches([one.jti, one.subject, one.by, one.reason], q));
  const list = await pageThrough('revocations', sortedBy(found, '-at'), revocationKey);
  return () => [
    head(
      'Revoked credentials',
      'A revocation stops credentials that Halo signed for workloads and agents.',
      action('Revoke credentials…', () => askRevocation(), { look: 'bad' }),
    ),
    notSetUp('credentials'),
    revocations.length > 0 && filters(textFilter('q', 'Filter by subject, id or reason')),
    q && !found.length ? noMatch('revocation') : paged(list, revocationRows(list.rows)),
  ];
}
