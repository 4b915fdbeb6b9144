/** How often a source of seeds is asked, and how many of its addresses are dialled. */

import { backOffMs } from '../../model/back-off.ts';
import type { Random } from '../../model/random.ts';

export interface Situation {
  /** Look-ups since the start, or since the node has lost many members. */
  readonly lookUps: number;
  /** Live members, this node included. */
  readonly members: number;
  /** The option `seedIntervalMs`. */
  readonly intervalMs: number;
}

/** A node that is alone asks again after at most 20 ms, and in the end at least every 10 s. */
const alone = { firstMs: 20, maxMs: 10_000 };

/** In a cluster the first delay grows with its size, so that a mass start does not flood the source. */
const clusterFirstMsMin = 100;
const clusterFirstMsPerMember = 10;

/** The time until the next look-up; `Infinity`: there is none, unless the node becomes alone. */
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
 * How long the dialler waits for silent seeds before it dials more. A node that was slow to start is on a busy
 * machine, and waits longer: if a whole fleet starts there, dialling every seed would only make all of them slower.
 */
export function waveMsOf(probeTimeoutMs: number, startMs: number): number {
  return Math.min(Math.max(probeTimeoutMs / 2, startMs), 4 * probeTimeoutMs);
}

/** About so many members of a cluster dial an address again that has brought nothing before. */
const retriersPerCluster = 8;

/** Whether this node is among those that try known, fruitless addresses this time. */
export function mayRetry(members: number, random: Random): boolean {
  return members <= retriersPerCluster || random() < retriersPerCluster / members;
}

/** Dials after one look-up by a node that has a cluster. Each sends the whole member list. */
export const dialsPerLookUpMax = 32;

/**
 * Dials after one look-up that reach a member at another address than its own, such as by a load balancer or by
 * its second IP family. More of them would only reach the same cluster.
 */
export const aliasesPerLookUpMax = 3;
