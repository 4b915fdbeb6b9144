/** Notices when a partition loses its last copy, and remembers the node that had it. */

import { setMember } from '../../utils/set-member.ts';
import type { HolderTable } from './holder-table.ts';
import { dataOf } from './peers.ts';
import type { PeerChange } from './peers.ts';

interface Loss {
  readonly node: string;
  readonly partitions: readonly number[];
}

export class LostCopies {
  readonly #holders: HolderTable;
  /** For each partition, the number of instances that list it as stored. */
  readonly #stored: Uint32Array;
  /** The keys of the instances that do not drain. */
  readonly #staying = new Set<string>();
  readonly #lastSeen = new Map<number, string>();

  constructor(holders: HolderTable, count: number) {
    this.#holders = holders;
    this.#stored = new Uint32Array(count);
  }

  /** Groups those of the partitions that have lost their last copy by the node that had it. */
  lastSeenOf(partitions: Iterable<number>): ReadonlyMap<string, ReadonlySet<number>> {
    const byNode = new Map<string, Set<number>>();
    for (const partition of partitions) {
      const node = this.#lastSeen.get(partition);
      if (node !== undefined) byNode.getOrInsertComputed(node, () => new Set()).add(partition);
    }
    return byNode;
  }

  /** Returns the losses that these changes have caused. The holders must already contain the changes. */
  update(changes: readonly PeerChange[]): readonly Loss[] {
    for (const { key, before, now } of changes) {
      for (const one of before?.claim.stored ?? []) (this.#stored[one] as number) -= 1;
      for (const one of now?.claim.stored ?? []) (this.#stored[one] as number) += 1;
      for (const one of now ? dataOf(now.claim) : []) this.#lastSeen.delete(one);
      setMember(this.#staying, key, now !== undefined && now.instance.mode !== 'draining');
    }
    const losses: Loss[] = [];
    for (const { before, now } of changes) {
      // A server that has started since the loss learns of it from the others.
      for (const [node, partitions] of now?.claim.lastSeen ?? []) {
        for (const one of partitions) {
          if (this.#isLost(one) && !this.#lastSeen.has(one)) this.#lastSeen.set(one, node);
        }
      }
      if (before === undefined) continue;
      // The orderly stop of a whole service is no loss.
      if (before.instance.mode === 'draining' && this.#staying.size === 0) continue;
      const lost = dataOf(before.claim).filter((one) => this.#isLost(one));
      for (const one of lost) this.#lastSeen.set(one, before.node);
      if (lost.length > 0) losses.push({ node: before.node, partitions: [...new Set(lost)] });
    }
    return losses;
  }

  #isLost(partition: number): boolean {
    return !this.#holders.isHeld(partition) && this.#stored[partition] === 0;
  }
}
