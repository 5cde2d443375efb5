// The state of a ring's release, and how many of its devices run it.

import { count, number } from '../lib/format.js';
import { bar } from '../ui/charts.js';

/**
 * @param {Api['RingRelease'] | Api['ChannelRelease']} release
 * @returns {[State, string, string?]} A state, its word, and what is wrong with the release.
 */
export function releaseState(release) {
  if (release.suspicious) {
    return ['bad', 'Suspicious', 'is suspicious. Check the registry, and publish it again.'];
  }
  if (release.expired) return ['bad', 'Expired', 'has expired. Publish it again.'];
  if (release.error) return ['warn', 'Not readable', 'could not be read. Check the registry.'];
  if ('expiringSoon' in release && release.expiringSoon) {
    return ['warn', 'Expires soon', 'expires soon. Publish it again before then.'];
  }
  return release.published ? ['ok', 'Published'] : ['none', 'Not published'];
}

/** @param {Api['RingRelease']} release */
export const convergence = ({ published, convergence: { total, onDigest } }) =>
  published &&
  bar(`${number(onDigest)} of ${count(total, 'device')} on the release`, total, { done: onDigest });

/** Returns the entries, the most frequent first. @param {Api['HostCounts']} counts */
export const byCount = (counts) => Object.entries(counts).sort((a, b) => b[1] - a[1]);
