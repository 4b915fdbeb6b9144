/** Decides how often a source of seeds is looked up, and how many of its addresses are dialled. */

import { backOffMs } from '../../model/back-off.ts';
import type { Random } from '../../model/random.ts';

export interface Situation {
  /** The number of look-ups since the start, or since the node last lost many members. */
  readonly lookUps: number;
  /** The number of live members, including this node. */
  readonly members: number;
  /** The option `seedIntervalMs`. */
  readonly intervalMs: number;
}

/** The back-off between the look-ups of a node that is alone. */
const alone = { firstMs: 20, maxMs: 10_000 };

/** In a cluster, the first delay grows with the member count, so that a mass start does not flood the source. */
const clusterFirstMsMin = 100;
const clusterFirstMsPerMember = 10;

/** The time until the next look-up. `Infinity` means that there is no look-up until the node is alone again. */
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
 * How long the dialler waits for an answer before it dials more seeds. A node that was slow to start waits longer,
 * because its machine is busy. If many nodes start on that machine, more dials would only slow them all down.
 */
export function waveMsOf(probeTimeoutMs: number, startMs: number): number {
  return Math.min(Math.max(probeTimeoutMs / 2, startMs), 4 * probeTimeoutMs);
}

/** Roughly how many members of a cluster retry an address that has failed before. */
const retriersPerCluster = 8;

/** Decides at random whether this look-up retries the addresses that have failed before. */
export function mayRetry(members: number, random: Random): boolean {
  return members <= retriersPerCluster || random() < retriersPerCluster / members;
}

/** Maximum number of dials per look-up, for a node that is in a cluster. Each dial sends the whole member list. */
export const dialsPerLookUpMax = 32;

/**
 * Maximum number of dials per look-up that lead to a known member at a different address, such as a load balancer.
 * Further dials would only reach the same cluster again.
 */
export const aliasesPerLookUpMax = 3;
