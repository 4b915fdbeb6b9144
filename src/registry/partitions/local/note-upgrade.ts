/**
 * Brings a disk with a note of version 1 into a cluster. Such a note has no groups, and any disk that it names may have
 * records that the others lack. So all those disks found the cluster together, each with the copies that were whole.
 */

import { FolkmootError } from '../../../model/error.ts';
import { isStrings } from '../../../utils/is-object.ts';
import { epochs, unknownRow } from '../agreement/agreement.ts';
import type { Row } from '../agreement/agreement.ts';
import type { Claim, DiskClaim } from '../claims/claim.ts';
import type { PartitionView } from '../claims/partition-view.ts';
import { dataOf, isAlive, nodesOf, shortHashOf } from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';
import { isCount, isListOf, isOptional, isText } from './json-checks.ts';
import type { Unchecked } from './json-checks.ts';

/** What a note of version 1 has said. Later notes repeat it until the disk has a group for each of its files. */
export interface FormerNote {
  /** The key of the instance that first used the disk. The other notes know it by this name. */
  readonly name?: string | undefined;
  /** The names of the disks that have shared partitions with this one. */
  readonly peers: readonly string[];
  /** The partitions of which the disk had a whole copy. */
  readonly whole: readonly number[];
}

interface Version1 {
  readonly count: number;
  readonly isUsed: boolean;
  readonly former: FormerNote | undefined;
}

/** Each of `groups` is a partition, followed by indices of `members`. `founders` is set while a cluster is being created. */
export function fromVersion1(written: Unchecked): Version1 | undefined {
  const { member: name, count, founders, members, groups } = written ?? {};
  if (!isCount(count) || !isOptional(name, isText) || !isStrings(members)) return undefined;
  const isEntry = (entry: unknown): entry is readonly [number, ...number[]] =>
    isListOf(entry, isCount) &&
    entry.length > 0 &&
    entry.slice(1).every((at) => at < members.length);
  if (!isListOf(groups, isEntry) || !isStrings(founders ?? [])) return undefined;
  const former = { name, peers: members, whole: groups.map(([partition]) => partition) };
  const isUsed = founders === undefined || groups.length > 0;
  return { count, isUsed, former: isUsed ? former : undefined };
}

export function isFormer(former: unknown): former is FormerNote {
  const { name, peers, whole } = (former as Unchecked) ?? {};
  return isOptional(name, isText) && isStrings(peers) && isListOf(whole, isCount);
}

/** @throws FolkmootError `ERR_STATE` beside servers with the earlier rules, whose copies no group could account for. */
export function refuseRollingUpgrade(
  service: string,
  view: PartitionView,
  note?: { readonly cluster?: string | undefined },
): void {
  const peers = [...view.holders.peers.values()];
  if (note?.cluster !== undefined || peers.some(({ claim }) => claim.cluster)) return;
  const earlier = peers.filter((peer) => peer.claim.hasEarlierRules && isAlive(peer));
  if (earlier.length === 0) return;
  const nodes = nodesOf(earlier).sort();
  const message = `${service} still runs with Folkmoot 0.16.0 or earlier on ${nodes.join(', ')}. Partitions on disks need an upgrade of all servers at once: stop them all, and then start them all with this release, each with its disk.`;
  throw new FolkmootError('ERR_STATE', message, { state: 'upgrading', nodes });
}

/** Whether a disk has had a note of version 1, and has no cluster yet. */
export function isUpgrading({ claim }: Peer): boolean {
  return claim.formerName !== undefined;
}

/** Does nothing for a disk that has never had a note of version 1. */
export class NoteUpgrade {
  readonly whole: readonly number[];
  /** Whether no cluster may begin while some partition has no copy. */
  readonly needsAllPartitions: boolean;
  readonly #former: FormerNote | undefined;
  /** The files that the note has not listed as whole, until their partitions have groups. */
  readonly #partial: Set<number>;

  constructor(former: FormerNote | undefined, stored: readonly number[]) {
    this.whole = former?.whole ?? [];
    this.needsAllPartitions = former?.name !== undefined;
    this.#former = former;
    this.#partial = new Set(stored).difference(new Set(former?.whole ?? stored));
  }

  /** The disks that the note names, and that are not listed. An unused disk under such a name does not count. */
  missingIn(view: PartitionView): readonly string[] {
    if (this.#former === undefined) return [];
    const nameOf = ({ key, claim }: Peer): string =>
      claim.formerName ?? (dataOf(claim).length > 0 ? shortHashOf(key) : '');
    const listed = new Set(view.holders.peers.values().map(nameOf));
    return this.#former.peers.filter((name) => !listed.has(shortHashOf(name)));
  }

  awaitedFor(view: PartitionView, partitions: readonly number[]): Claim['awaited'] {
    const missing = partitions.length > 0 ? this.missingIn(view) : [];
    return new Map(missing.map((name) => [nodeOfKey(name), new Set(partitions)]));
  }

  claimFor(
    cluster: string | undefined,
    rows: ReadonlyMap<number, Row>,
  ): Pick<DiskClaim, 'formerName' | 'partial'> {
    for (const partition of this.#partial)
      if ((rows.get(partition) ?? unknownRow).epoch >= epochs.inherited)
        this.#partial.delete(partition);
    const name = cluster === undefined ? this.#former?.name : undefined;
    return { formerName: name && shortHashOf(name), partial: this.#partial };
  }

  /** What the next note must repeat. */
  formerFor(cluster: string | undefined): FormerNote | undefined {
    return cluster === undefined || this.#partial.size > 0 ? this.#former : undefined;
  }
}

/** A key from a note can be any text. */
function nodeOfKey(key: string): string {
  try {
    return String((JSON.parse(key) as readonly unknown[])[0]);
  } catch {
    return key;
  }
}
