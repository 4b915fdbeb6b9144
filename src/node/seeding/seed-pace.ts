/** Decides how often a source of seeds is looked up, and how many of its addresses are dialled. */

import { backOffMs } from '../../model/back-off.ts';
import type { Random } from '../../model/random.ts';

export interface Situation {
  /** How often this seed source has been looked up. The count restarts when the node loses many members. */
  readonly lookUps: number;
  /** The number of live members, including this node. */
  readonly members: number;
  /** The option `seedIntervalMs`. */
  readonly intervalMs: number;
}

/** The back-off between look-ups of the seeds while the node knows no other live member. */
const alone = { firstMs: 20, maxMs: 10_000 };

/**
 * The first back-off delay between seed look-ups once the node is in a cluster: a minimum, and a time per member. A
 * larger cluster waits longer, so that its nodes do not flood the seed source when they start together.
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
  // At the full interval, jitter only adds time. Look-ups are then never more frequent than `seedIntervalMs`.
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

/** Roughly how many members of a cluster retry a seed address that has failed before. */
const retriersPerCluster = 8;

/** Decides at random whether this look-up retries failed seeds, so that only a few members of a cluster do so. */
export function mayRetry(members: number, random: Random): boolean {
  return members <= retriersPerCluster || random() < retriersPerCluster / members;
}

/** Maximum number of seeds that a node in a cluster dials per look-up. Each dial sends the whole member list. */
export const dialsPerLookUpMax = 32;

/**
 * Maximum number of aliases to dial per seed look-up. An alias is a second address of a known member, such as the
 * address of a load balancer. Dialling more aliases would only reach the same cluster again.
 */
export const aliasesPerLookUpMax = 3;
