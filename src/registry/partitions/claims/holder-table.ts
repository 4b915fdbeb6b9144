/** The holders of each partition, as their instances have published them. */

import type { ServiceInstance } from '../../api.ts';
import { rendezvousHash } from '../../lookup/rendezvous.ts';
import type { Peer, PeerChange } from './peers.ts';

/** One instance's copy of one partition. It names the instance only by its key, because most claims change few copies. */
interface Copy {
  readonly key: string;
  /** The lowest rank is the best copy. It is below 1 unless the instance will give the copy up. */
  readonly rank: number;
}

const nothing = { held: new Set<number>(), surplus: new Set<number>() };

export class HolderTable {
  readonly #copies: (readonly Copy[])[];
  /** Derived on demand, because a claim can change thousands of partitions that nobody asks for before the next one. */
  readonly #derived: ({ peers: readonly Peer[]; usable?: readonly ServiceInstance[] } | null)[];
  readonly #peers = new Map<string, Peer>();

  constructor(count: number) {
    this.#copies = Array.from({ length: count }, () => []);
    this.#derived = Array<null>(count).fill(null);
  }

  /** The listed instances, by identity. */
  get peers(): ReadonlyMap<string, Peer> {
    return this.#peers;
  }

  /** All holders of a partition, best first. */
  peersOf(partition: number): readonly Peer[] {
    return this.#derivedOf(partition).peers;
  }

  /** The holders that do not give their copies up. */
  stayingOf(partition: number): readonly Peer[] {
    return this.peersOf(partition).filter(({ claim }) => claim.held.has(partition));
  }

  /** The usable holders of a partition, best first. */
  holdersOf(partition: number): readonly ServiceInstance[] {
    const derived = this.#derivedOf(partition);
    return (derived.usable ??= Object.freeze(usableOf(derived.peers).map(({ holder }) => holder)));
  }

  /** Returns the partitions whose usable holders are other processes than before. */
  update(changes: readonly PeerChange[]): readonly number[] {
    const earlier = new Map<number, readonly Peer[]>();
    for (const { key, before, now } of changes) {
      const { held, surplus } = now?.claim ?? nothing;
      const moved = movedBetween(before, now);
      for (const partition of moved) {
        earlier.getOrInsertComputed(partition, () => this.peersOf(partition));
        const copies = this.#copies[partition]?.filter((copy) => copy.key !== key) ?? [];
        if (now && (held.has(partition) || surplus.has(partition)))
          copies.push({ key, rank: Number(surplus.has(partition)) + rankOf(now, partition) });
        this.#copies[partition] = copies.sort((a, b) => a.rank - b.rank);
      }
      for (const all of [moved, held, surplus]) for (const one of all) this.#derived[one] = null;
      if (now === undefined) this.#peers.delete(key);
      else this.#peers.set(key, now);
    }
    const hasChanged = (partition: number): boolean => {
      const [a, b] = [usableOf(earlier.get(partition) ?? []), usableOf(this.peersOf(partition))];
      return a.length !== b.length || a.some(({ process }, at) => process !== b[at]?.process);
    };
    return [...earlier.keys()].filter(hasChanged);
  }

  #derivedOf(partition: number) {
    return (this.#derived[partition] ??= {
      peers: this.#copies[partition]?.map(({ key }) => this.#peers.get(key) as Peer) ?? [],
    });
  }
}

/** The partitions whose copy on this instance has come, gone, or changed in a way that concerns clients. */
function movedBetween(before: Peer | undefined, now: Peer | undefined): ReadonlySet<number> {
  const had = before?.claim ?? nothing;
  const has = now?.claim ?? nothing;
  const servesAlike = before?.process === now?.process && before?.isUsable === now?.isUsable;
  if (!servesAlike) return has.held.union(had.held).union(has.surplus).union(had.surplus);
  const held = has.held.symmetricDifference(had.held);
  return held.union(has.surplus.symmetricDifference(had.surplus));
}

function usableOf(peers: readonly Peer[]): readonly Peer[] {
  return peers.filter(({ isUsable }) => isUsable);
}

/** The rank ignores suspicions and freezes. Only some nodes see those, and all must send a key to the same holder. */
function rankOf({ node, id }: Peer, partition: number): number {
  return rendezvousHash([String(partition), node, id]);
}
