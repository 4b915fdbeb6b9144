/** Derives what this instance publishes from the states of its partitions. */

import { badCopyCall, roomForRows } from '../claims/claim.ts';
import type { Claim } from '../claims/claim.ts';
import type { Layout } from '../placement/placement.ts';
import { isHolding, isWanted } from './policy.ts';
import type { LocalPartition } from './own-context.ts';
import type { Policy } from './policy.ts';
import type { Replication } from './replication.ts';

export interface OwnClaim extends Omit<Claim, keyof Layout | 'author' | 'restartMs' | 'lastSeen'> {
  /** The `wanted` partitions that have no source, and may not start empty. This is not published. */
  readonly withoutSource: readonly number[];
}

export interface ClaimFacts {
  readonly count: number;
  /** The partitions that are not `absent`, sorted. */
  readonly locals: readonly LocalPartition[];
  readonly replication: Replication;
  /** `undefined` while the instance is not registered. */
  readonly policy: Policy | undefined;
  /** The bad copy, or the call that hangs or keeps failing, as in `acquire-ENOSPC`. */
  problemOf(this: void, local: LocalPartition): string | undefined;
}

/** A partition is published as held or surplus until its last `sync` has finished. */
export function ownClaimOf({
  count,
  locals,
  replication,
  policy,
  problemOf,
}: ClaimFacts): OwnClaim {
  const setOf = (test: (local: LocalPartition) => unknown): Set<number> =>
    new Set(locals.filter(test).map(({ partition }) => partition));
  const isUnsynced = (local: LocalPartition) => local.copy === 'bad' || policy?.owesSync(local);
  const isStored = (local: LocalPartition) =>
    isHolding(local)
      ? local.copy === 'stored' && isUnsynced(local)
      : local.copy === 'stored' || local.copy === 'sound';
  const isWaiting = (local: LocalPartition) =>
    isHolding(local)
      ? replication.isBlocked(local.partition)
      : isWanted(local) && !replication.planOf(local);
  const waiting = setOf(isWaiting);
  // Others stand in for a disk that cannot join.
  const refused = replication.cannotJoin
    ? [...Array(count).keys()].filter((at) => policy?.isPlacedHere(at))
    : [];
  const wanted = setOf(isWanted);
  const problem = locals.values().map(problemOf).find(Boolean);
  const claim = {
    held: setOf(({ state }) => state === 'held'),
    surplus: setOf((local) => local.state !== 'held' && isHolding(local)),
    stored: setOf(isStored),
    unsynced: setOf(isUnsynced),
    wanted,
    withoutSource: policy ? [...wanted.intersection(waiting)] : [],
    blocked: setOf(({ partition, copy }) => copy && waiting.has(partition)),
    awaited: replication.awaitedFor([...waiting]),
    declined: new Set([...setOf(({ declined }) => declined), ...refused]),
    failing: new Set([...setOf(problemOf), ...refused, ...replication.waitingForNote]),
    // A bad disk also fails its note, and a note that fails also fails `acquire`.
    failure:
      (problem?.startsWith(badCopyCall) ? problem : (replication.writer.failure ?? problem)) ?? '',
    ...replication.claim,
  };
  const { held, surplus, stored, declined, witnessed } = claim;
  const sizes = [held, surplus, stored, declined, witnessed].map(({ size }) => size);
  return { ...claim, rows: replication.pageOf(roomForRows(count, sizes)) };
}
