/**
 * Tracks which service changes must still be gossiped to peers, and how often each change was sent. Only version
 * numbers are stored here. The records are read from the member's change log at the time of sending.
 */

/**
 * Maximum number of send counters per member. Normally each queued change has its own counter, which records how often
 * the change was sent. When the limit is reached, further changes share the last counter.
 */
const boundariesMax = 32;

interface Boundary {
  /** The version of the member's services just before this change. */
  readonly from: number;
  transmits: number;
}

/** A cached gossip message with one member's changes. The cache lets the sender encode the message only once. */
export interface EncodedPush {
  readonly from: number;
  readonly epoch: number;
  readonly to: number;
  readonly bytes: Uint8Array;
}

export interface PendingPush {
  readonly owner: string;
  /** The update contains the member's changes after this version. */
  readonly from: number;
  /** The version just before the member's latest change. */
  readonly latestFrom: number;
  /** How many times the member's latest change has been sent. */
  readonly transmits: number;
  /** Whether this update is the first full state of a newly seen member, rather than a later change. */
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

  get latestFrom(): number {
    return this.boundaries.at(-1)?.from ?? 0;
  }

  get isFirstState(): boolean {
    return this.boundaries.length === 1 && this.from === 0;
  }
}

export class PendingPushes {
  readonly #pushes = new Map<string, OwnerPush>();
  #added = 0;

  get size(): number {
    return this.#pushes.size;
  }

  get(owner: string): PendingPush | undefined {
    return this.#pushes.get(owner);
  }

  /** Queues a member's changes after version `from`. If `from` is 0, queues the complete state instead. */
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

  /** Returns the queued updates in sending order: fewest transmissions first, then newest first. */
  inOrder(isWanted: (push: PendingPush) => boolean = () => true): PendingPush[] {
    return [...this.#pushes.values()]
      .filter(isWanted)
      .sort((one, other) => one.transmits - other.transmits || other.order - one.order);
  }

  /** Counts one transmission of a member's changes. A change leaves the queue after `transmitsMax` transmissions. */
  sent(owner: string, transmitsMax: number): void {
    const push = this.#pushes.get(owner);
    if (push === undefined) return;
    push.transmits += 1;
    for (const boundary of push.boundaries) boundary.transmits += 1;
    while ((push.boundaries[0]?.transmits ?? 0) >= transmitsMax) push.boundaries.shift();
    if (push.boundaries.length === 0) this.#pushes.delete(owner);
  }

  /** Whether any of the member's changes up to and including `version` is still queued. */
  isSpreading(owner: string, version: number): boolean {
    const push = this.#pushes.get(owner);
    return push !== undefined && push.from < version;
  }
}
