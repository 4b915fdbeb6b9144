/**
 * Tracks, for each owner, which changes must still be pushed and how often each was sent. Only versions are stored. The
 * records are read from the owner's log when a push is sent.
 */

/** Transmissions are counted separately for this many changes of one owner. Further changes share one counter. */
const boundariesMax = 32;

interface Boundary {
  /** The version before the change. */
  readonly from: number;
  transmits: number;
}

/** The last encoded push of one owner, cached by the sender. */
export interface EncodedPush {
  readonly from: number;
  readonly epoch: number;
  readonly to: number;
  readonly bytes: Uint8Array;
}

export interface PendingPush {
  readonly owner: string;
  /** The version after which changes are pushed. */
  readonly from: number;
  /** How often its latest change was sent. */
  readonly transmits: number;
  /** Whether this push carries an owner that is new to this node, rather than a change of a known one. */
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
  /** At most one per owner. */
  readonly #pushes = new Map<string, OwnerPush>();
  #added = 0;

  get size(): number {
    return this.#pushes.size;
  }

  get(owner: string): PendingPush | undefined {
    return this.#pushes.get(owner);
  }

  /**
   * Adds the changes of an owner after version `from`. If it is 0, the complete state replaces all
   * earlier changes.
   */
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

  /** The pending pushes: the least-sent first, and among those the newest. */
  inOrder(isWanted: (push: PendingPush) => boolean = () => true): PendingPush[] {
    return [...this.#pushes.values()]
      .filter(isWanted)
      .sort((one, other) => one.transmits - other.transmits || other.order - one.order);
  }

  /** Counts one transmission of an owner's changes; those sent `transmitsMax` times are removed. */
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
