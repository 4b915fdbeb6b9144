/** Notices when a partition loses its last copy, and remembers the node that had it. */

import { setMember } from '../../../utils/set-member.ts';
import { dataOf } from './peers.ts';
import type { PeerChange } from './peers.ts';

interface Loss {
  readonly node: string;
  readonly partitions: readonly number[];
}

export class LostCopies {
  /** For each partition, how often the claims list a copy of it. */
  readonly #listings: Uint32Array;
  /** The keys of the instances that do not drain. */
  readonly #staying = new Set<string>();
  readonly #lastSeen = new Map<number, string>();

  constructor(count: number) {
    this.#listings = new Uint32Array(count);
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

  /** Returns the losses that these changes have caused. */
  update(changes: readonly PeerChange[]): readonly Loss[] {
    for (const { key, before, now } of changes) {
      for (const one of before ? dataOf(before.claim) : []) (this.#listings[one] as number) -= 1;
      for (const one of now ? dataOf(now.claim) : []) {
        (this.#listings[one] as number) += 1;
        this.#lastSeen.delete(one);
      }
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
    return this.#listings[partition] === 0;
  }
}
