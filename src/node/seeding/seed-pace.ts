/** Decides how often a source of seeds is looked up, and how many of its addresses are dialled. */

import { backOffMs } from '../../model/back-off.ts';
import type { Random } from '../../model/random.ts';

export interface Situation {
  /** The number of look-ups of this source of seeds since the start, or since the node last lost many members. */
  readonly lookUps: number;
  /** The number of live members, including this node. */
  readonly members: number;
  /** The option `seedIntervalMs`. */
  readonly intervalMs: number;
}

/** The back-off between look-ups of the seeds while the node knows no other live member. */
const alone = { firstMs: 20, maxMs: 10_000 };

/**
 * Minimum first delay between look-ups of the seeds for a node in a cluster. The delay grows with the member count, so
 * that many nodes that start together do not flood the source of seeds.
 */
const clusterFirstMsMin = 100;
const clusterFirstMsPerMember = 10;

/** The time until the next look-up of the seeds. `Infinity` means no look-up until the node is alone again. */
export function nextLookUpMs({ lookUps, members, intervalMs }: Situation, random: Random): number {
  if (members <= 1) {
    const maxMs = Math.min(alone.maxMs, intervalMs === 0 ? Infinity : intervalMs / 2);
    return backOffMs(lookUps, { ...alone, maxMs }, random);
  }
  if (intervalMs === 0) return Infinity;
  const firstMs = Math.max(clusterFirstMsMin, clusterFirstMsPerMember * members);
  // The jitter only lengthens the interval, so that a source is never asked more often than configured.
  if (firstMs * 2 ** (lookUps - 1) >= intervalMs) return intervalMs * (1 + random() / 4);
  return backOffMs(lookUps, { firstMs, maxMs: intervalMs }, random);
}

/**
 * How long to wait for an answer before more seeds are dialled. A node that was slow to start waits longer, because its
 * machine is busy. If many nodes start on that machine, more dials would only slow them all down.
 */
export function waveMsOf(probeTimeoutMs: number, startMs: number): number {
  return Math.min(Math.max(probeTimeoutMs / 2, startMs), 4 * probeTimeoutMs);
}

/** Roughly how many members of a cluster retry a seed address that has failed before. */
const retriersPerCluster = 8;

/** Decides at random whether this node retries the seed addresses that have failed before, in this look-up. */
export function mayRetry(members: number, random: Random): boolean {
  return members <= retriersPerCluster || random() < retriersPerCluster / members;
}

/** Maximum number of seeds that a node in a cluster dials per look-up. Each dial sends the whole member list. */
export const dialsPerLookUpMax = 32;

/**
 * Maximum number of aliases that are dialled per look-up of the seeds. An alias is an address that only leads to a
 * known member, such as a load balancer. Further dials would only reach the same cluster again.
 */
export const aliasesPerLookUpMax = 3;
