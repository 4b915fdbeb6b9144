/**
 * A queue of messages to gossip, like memberlist's transmit-limited queue. Each message is sent a limited number of
 * times. Messages with fewer transmissions go first. In a tie, the longest message that fits goes first. If the lengths
 * are equal too, the newest message goes first.
 */

interface Broadcast {
  readonly key: string | undefined;
  readonly message: Uint8Array;
  /** The length of `message`. It is cached here because it is read far more often than the message itself. */
  readonly bytes: number;
  readonly order: number;
  readonly onFinished: (() => void) | undefined;
  /** If set, the message leaves the queue after its first round. */
  readonly onSent: OnSent | undefined;
  transmits: number;
}

/** Receives a message in the form that packets carry, and the number of its transmissions. */
type OnSent = (message: Uint8Array, transmits: number) => void;

/** A group of queued messages that have the same length, sorted oldest first. */
interface Shelf {
  readonly bytes: number;
  readonly broadcasts: Broadcast[];
}

/** The free space in a packet, and the rules for filling it. */
export interface PacketSpace {
  readonly bytesFree: number;
  /** By how many bytes the first message may exceed `bytesFree`. It is then the only one. */
  readonly extraForFirst?: number;
  readonly overhead: number;
  readonly partsMax: number;
  readonly transmitsMax: number | undefined;
  /** Whether to skip messages that were never sent. Those messages are left for {@link BroadcastQueue.takeUnsent}. */
  readonly isForSent?: boolean;
}

/** All messages with the same number of transmissions, grouped by length, longest first. No group is empty. */
type Tier = Shelf[];

export class BroadcastQueue {
  readonly #tiers: Tier[] = [];
  readonly #byKey = new Map<string, Broadcast>();
  readonly #sizeMax: number;
  readonly #wrap: ((message: Uint8Array) => Uint8Array) | undefined;
  readonly #onOverflow: (() => void) | undefined;
  #size = 0;
  #unsent = 0;
  #bytes = 0;
  #unsentBytes = 0;
  #queued = 0;
  /** A lower bound for the message sizes in the queue. A packet with less free space than this bound is full. */
  #bytesMin = 0;

  /** `wrap` converts each added message into the form that packets carry. */
  constructor(
    sizeMax: number,
    wrap?: (message: Uint8Array) => Uint8Array,
    onOverflow?: () => void,
  ) {
    this.#onOverflow = onOverflow;
    this.#wrap = wrap;
    this.#sizeMax = sizeMax;
  }

  get size(): number {
    return this.#size;
  }

  /** Number of queued messages that have not been sent yet. */
  get unsent(): number {
    return this.#unsent;
  }

  /** The total length of the queued messages. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The total length of the messages that have not been sent yet. */
  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  /**
   * Queues a message. The new message replaces any queued message with the same `key`. `onFinished` is called once:
   * after the last transmission of the message, or when the message is replaced or dropped.
   */
  add(added: Uint8Array, key?: string, onFinished?: () => void): void {
    this.#add(this.#wrap?.(added) ?? added, { key, onFinished });
  }

  /** Like {@link add}, but the message is passed to `onSent` after its first round, and is not retransmitted. */
  addForOneRound(added: Uint8Array, onSent: OnSent): void {
    this.#add(this.#wrap?.(added) ?? added, { onSent });
  }

  /** Queues a message that has had its first round again, for its remaining transmissions. */
  putBack(message: Uint8Array, transmits: number, key?: string): void {
    this.#add(message, { transmits, key });
  }

  #add(message: Uint8Array, { key, onFinished, onSent, transmits = 0 }: Partial<Broadcast>): void {
    const replaced = key === undefined ? undefined : this.#byKey.get(key);
    if (replaced !== undefined) this.#remove(replaced);
    const { length: bytes } = message;
    this.#bytesMin = this.#size === 0 ? bytes : Math.min(this.#bytesMin, bytes);
    const broadcast = { key, message, bytes, order: this.#queued, onFinished, onSent, transmits };
    this.#insert(broadcast);
    if (key !== undefined) this.#byKey.set(key, broadcast);
    this.#queued += 1;
    replaced?.onFinished?.();
    if (this.#size > this.#sizeMax) this.#dropMostSent();
  }

  has(key: string): boolean {
    return this.#byKey.has(key);
  }

  /** Removes a message, whether it was sent or not. */
  cancel(key: string): void {
    const broadcast = this.#byKey.get(key);
    if (broadcast !== undefined) this.#drop(broadcast);
  }

  /** Stops retransmitting a message. A message that was never sent stays in the queue. */
  retire(key: string): void {
    const broadcast = this.#byKey.get(key);
    if (broadcast !== undefined && broadcast.transmits > 0) this.#drop(broadcast);
  }

  /**
   * Fills one packet. Appends messages to `parts` within the limits of `space`. Each message needs `space.overhead`
   * extra bytes. If `space.transmitsMax` is `undefined`, the packet does not count as a transmission.
   * @returns the bytes that are still free
   */
  take(parts: Uint8Array[], space: PacketSpace): number {
    let free = space.bytesFree;
    let extra = space.extraForFirst ?? 0;
    if (this.#size === 0 || free + extra < this.#bytesMin + space.overhead) return free;
    const taken: Broadcast[] = [];
    for (let tier = space.isForSent === true ? 1 : 0; tier < this.#tiers.length; tier += 1) {
      for (const { bytes, broadcasts } of this.#tiers[tier] as Tier) {
        const cost = bytes + space.overhead;
        for (let next = broadcasts.length - 1; next >= 0 && cost <= free + extra; next -= 1) {
          if (parts.length >= space.partsMax) break;
          const broadcast = broadcasts[next] as Broadcast;
          taken.push(broadcast);
          parts.push(broadcast.message);
          free -= cost;
          extra = 0;
        }
      }
      if (free + extra < this.#bytesMin + space.overhead) break;
    }
    if (space.transmitsMax === undefined) return free;
    for (const broadcast of taken) this.#remove(broadcast);
    this.#sent(taken.toReversed(), space.transmitsMax, 1);
    return free;
  }

  /**
   * Like {@link take}, but takes only messages that were never sent, oldest first. The packet goes to `copies`
   * receivers, and each receiver counts as one transmission.
   */
  takeUnsent(parts: Uint8Array[], space: PacketSpace, copies: number): number {
    let free = space.bytesFree;
    if (this.#unsent === 0) return free;
    const taken: Broadcast[] = [];
    while (parts.length < space.partsMax) {
      const extra = taken.length === 0 ? (space.extraForFirst ?? 0) : 0;
      const broadcast = oldestOf(this.#tiers[0] as Tier, free + extra - space.overhead);
      if (broadcast === undefined) break;
      this.#remove(broadcast);
      taken.push(broadcast);
      parts.push(broadcast.message);
      free -= broadcast.bytes + space.overhead;
    }
    this.#sent(taken, space.transmitsMax ?? Infinity, copies);
    return free;
  }

  /**
   * Counts a transmission for each removed message, and reinserts those that have not reached `transmitsMax`. Runs the
   * `onFinished` callbacks at the end, when the queue is consistent again.
   */
  #sent(taken: readonly Broadcast[], transmitsMax: number, copies: number): void {
    const finished: Broadcast[] = [];
    // The messages come oldest first. The lists are sorted by age, so each insertion is a cheap append.
    for (const broadcast of taken) {
      broadcast.transmits += copies;
      if (broadcast.onSent !== undefined) broadcast.onSent(broadcast.message, broadcast.transmits);
      else if (broadcast.transmits < transmitsMax) this.#insert(broadcast);
      else {
        this.#forgetKey(broadcast);
        if (broadcast.onFinished !== undefined) finished.push(broadcast);
      }
    }
    for (const broadcast of finished) broadcast.onFinished?.();
  }

  #insert(broadcast: Broadcast): void {
    while (this.#tiers.length <= broadcast.transmits) this.#tiers.push([]);
    const tier = this.#tiers[broadcast.transmits] as Tier;
    const { broadcasts } = shelfFor(tier, broadcast.bytes);
    const last = broadcasts.at(-1);
    if (last === undefined || last.order < broadcast.order) broadcasts.push(broadcast);
    else broadcasts.splice(position(broadcasts, broadcast.order), 0, broadcast);
    this.#count(broadcast, 1);
  }

  #remove(broadcast: Broadcast): void {
    const tier = this.#tiers[broadcast.transmits] as Tier;
    const index = shelfIndex(tier, broadcast.bytes);
    const { broadcasts } = tier[index] as Shelf;
    if (broadcasts.at(-1) === broadcast) broadcasts.pop();
    else if (broadcasts[0] === broadcast) broadcasts.shift();
    else broadcasts.splice(position(broadcasts, broadcast.order), 1);
    if (broadcasts.length === 0) tier.splice(index, 1);
    this.#count(broadcast, -1);
  }

  #count({ bytes, transmits }: Broadcast, change: 1 | -1): void {
    this.#size += change;
    this.#bytes += change * bytes;
    if (transmits > 0) return;
    this.#unsent += change;
    this.#unsentBytes += change * bytes;
  }

  #forgetKey(broadcast: Broadcast): void {
    if (broadcast.key !== undefined) this.#byKey.delete(broadcast.key);
  }

  #dropMostSent(): void {
    this.#onOverflow?.();
    for (let transmits = this.#tiers.length - 1; transmits >= 0; transmits -= 1) {
      const tier = this.#tiers[transmits] as Tier;
      const shelf = tier.at(-1);
      if (shelf !== undefined) return this.#drop(shelf.broadcasts[0] as Broadcast);
    }
  }

  #drop(broadcast: Broadcast): void {
    this.#remove(broadcast);
    this.#forgetKey(broadcast);
    broadcast.onFinished?.();
  }
}

/** Returns the oldest message that fits into `bytesFree`. */
function oldestOf(tier: Tier, bytesFree: number): Broadcast | undefined {
  let oldest: Broadcast | undefined;
  for (const { bytes, broadcasts } of tier) {
    const first = broadcasts[0] as Broadcast;
    if (bytes <= bytesFree && (oldest === undefined || first.order < oldest.order)) oldest = first;
  }
  return oldest;
}

/** Returns the index of the group for the message length `bytes`, or the index at which to insert that group. */
function shelfIndex(tier: Tier, bytes: number): number {
  let low = 0;
  let high = tier.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((tier[middle] as Shelf).bytes > bytes) low = middle + 1;
    else high = middle;
  }
  return low;
}

function shelfFor(tier: Tier, bytes: number): Shelf {
  const index = shelfIndex(tier, bytes);
  const found = tier[index];
  if (found?.bytes === bytes) return found;
  const shelf = { bytes, broadcasts: [] };
  tier.splice(index, 0, shelf);
  return shelf;
}

/** Index of the message with this `order` number, or the index at which to insert it. */
function position(broadcasts: readonly Broadcast[], order: number): number {
  let low = 0;
  let high = broadcasts.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((broadcasts[middle] as Broadcast).order < order) low = middle + 1;
    else high = middle;
  }
  return low;
}
