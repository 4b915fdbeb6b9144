/**
 * Tracks which service changes of each owner must still be pushed (sent to peers), and how often each was sent. Only
 * version numbers are stored. The records are read from the owner's log when a push is sent.
 */

/** Maximum number of transmission counters per owner. Each change has one; beyond this number, changes share one. */
const boundariesMax = 32;

interface Boundary {
  /** The version before the change. */
  readonly from: number;
  transmits: number;
}

/** The last push message for one owner, in encoded form. The sender caches it to avoid encoding it again. */
export interface EncodedPush {
  readonly from: number;
  readonly epoch: number;
  readonly to: number;
  readonly bytes: Uint8Array;
}

export interface PendingPush {
  readonly owner: string;
  /** The push carries the changes after this version. */
  readonly from: number;
  /** How many times the owner's latest change has been sent. */
  readonly transmits: number;
  /** Whether this push carries the first state of a newly seen owner, rather than a change of a known owner. */
  readonly isFirstState: boolean;
  encoded: EncodedPush | undefined;
}

class OwnerPush implements PendingPush {
  readonly owner: string;
  readonly order: number;
  readonly boundaries: Boundary[] = [];
  transmits = 0;
  encoded: EncodedPush | undefined;

  constructor(owner: string, order: number) {
    this.owner = owner;
    this.order = order;
  }

  get from(): number {
    return this.boundaries[0]?.from ?? 0;
  }

  get isFirstState(): boolean {
    return this.boundaries.length === 1 && this.from === 0;
  }
}

export class PendingPushes {
  /** The pending pushes, keyed by owner name. */
  readonly #pushes = new Map<string, OwnerPush>();
  #added = 0;

  get size(): number {
    return this.#pushes.size;
  }

  get(owner: string): PendingPush | undefined {
    return this.#pushes.get(owner);
  }

  /** Queues an owner's changes after version `from`. If `from` is 0, the complete state replaces all queued changes. */
  add(owner: string, from: number): void {
    const before = this.#pushes.get(owner);
    this.#added += 1;
    const push = new OwnerPush(owner, this.#added);
    if (before !== undefined && from > 0) push.boundaries.push(...before.boundaries);
    const last = push.boundaries.at(-1);
    if (last !== undefined && push.boundaries.length >= boundariesMax) last.transmits = 0;
    else push.boundaries.push({ from, transmits: 0 });
    this.#pushes.set(owner, push);
  }

  drop(owner: string): void {
    this.#pushes.delete(owner);
  }

  clear(): void {
    this.#pushes.clear();
  }

  /** The pending pushes. Those that were sent least often come first, and among those the newest. */
  inOrder(isWanted: (push: PendingPush) => boolean = () => true): PendingPush[] {
    return [...this.#pushes.values()]
      .filter(isWanted)
      .sort((one, other) => one.transmits - other.transmits || other.order - one.order);
  }

  /** Counts one transmission of an owner's changes. A change is removed after `transmitsMax` transmissions. */
  sent(owner: string, transmitsMax: number): void {
    const push = this.#pushes.get(owner);
    if (push === undefined) return;
    push.transmits += 1;
    for (const boundary of push.boundaries) boundary.transmits += 1;
    while ((push.boundaries[0]?.transmits ?? 0) >= transmitsMax) push.boundaries.shift();
    if (push.boundaries.length === 0) this.#pushes.delete(owner);
  }

  /** Whether any change of the owner up to `version` still needs more transmissions. */
  isSpreading(owner: string, version: number): boolean {
    const push = this.#pushes.get(owner);
    return push !== undefined && push.from < version;
  }
}
