/** Decides how often a source of seeds is looked up, and how many of its addresses are dialled. */

import { backOffMs } from '../../utils/back-off.ts';
import type { Random } from '../../utils/random.ts';

export interface Situation {
  /** The number of look-ups of this seed source since the last restart of the back-off. */
  readonly lookUps: number;
  /** The number of live members, including this node. */
  readonly members: number;
  /** The option `seedIntervalMs`. */
  readonly intervalMs: number;
}

/** The back-off between seed look-ups while the node knows no other live member. */
const alone = { firstMs: 20, maxMs: 10_000 };

/**
 * The first delay between seed look-ups once the node is in a cluster: 10 ms per member, but at least 100 ms. The delay
 * grows with the cluster, so that many nodes starting together do not flood the seed source.
 */
const clusterFirstMsMin = 100;
const clusterFirstMsPerMember = 10;

/** The delay until the next seed look-up. The result `Infinity` pauses look-ups until the node is alone again. */
export function nextLookUpMs({ lookUps, members, intervalMs }: Situation, random: Random): number {
  if (members <= 1) {
    const maxMs = Math.min(alone.maxMs, intervalMs === 0 ? Infinity : intervalMs / 2);
    return backOffMs(lookUps, { ...alone, maxMs }, random);
  }
  if (intervalMs === 0) return Infinity;
  const firstMs = Math.max(clusterFirstMsMin, clusterFirstMsPerMember * members);
  // When the back-off has reached `intervalMs`, wait `intervalMs` plus a random jitter of up to 25 %.
  if (firstMs * 2 ** (lookUps - 1) >= intervalMs) return intervalMs * (1 + random() / 4);
  return backOffMs(lookUps, { firstMs, maxMs: intervalMs }, random);
}

/**
 * How long to wait for an answer before dialling more seeds. The wait grows with `startMs`, the node's start-up time. A
 * slow start means that the machine is busy, and more dials would only add to its load.
 */
export function waveMsOf(probeTimeoutMs: number, startMs: number): number {
  return Math.min(Math.max(probeTimeoutMs / 2, startMs), 4 * probeTimeoutMs);
}

/** The approximate number of members that retry a failed seed address. */
const retriersPerCluster = 8;

/** Decides at random whether this node dials the seeds that failed earlier. Only a few members should dial them. */
export function mayRetry(members: number, random: Random): boolean {
  return members <= retriersPerCluster || random() < retriersPerCluster / members;
}

/** Maximum number of seeds to dial per look-up while the node has peers. Each dial sends the whole member list. */
export const dialsPerLookUpMax = 32;

/**
 * Maximum number of aliases to dial per seed look-up. An alias is a second address of a known member, such as the
 * address of a load balancer. Dialling more aliases would only reach the same cluster again.
 */
export const aliasesPerLookUpMax = 3;
