/**
 * Recognises further copies of a user event without decoding them. Gossip delivers each event several times, and
 * all nodes forward it byte for byte. This is only a shortcut: the event window catches the copies that it misses.
 */

import type { Address } from '../../model/address.ts';
import { sameBytes } from '../../model/bytes.ts';

/** Maximum number of remembered events. It is a prime, so that consecutive Lamport times get different slots. */
const eventsMax = 127;

/** The hash covers the bytes in which Serf and Folkmoot write the Lamport time. */
const timeStart = 12;
const timeEnd = 21;

/** Each slot has many hashes, so that a new event is rarely compared byte by byte with the one that it replaces. */
const hashes = eventsMax * 8_191;

/** Maximum number of copies of one event whose senders are remembered. */
const sendersMax = 32;

interface KnownEvent {
  readonly hash: number;
  readonly encoded: Uint8Array;
  readonly senders: Address[];
}

export class EventCopies {
  readonly #slots = Array<KnownEvent | undefined>(eventsMax).fill(undefined);

  /** Remembers the encoding of an event that has been delivered. Returns its senders, which further copies add to. */
  remember(encoded: Uint8Array, from?: Address): readonly Address[] {
    const senders = from === undefined ? [] : [from];
    const hash = hashOf(encoded);
    this.#slots[hash % eventsMax] = { hash, encoded, senders };
    return senders;
  }

  /** Returns whether a message is a copy of a remembered event. If so, notes its sender. */
  recognise(encoded: Uint8Array, from: Address): boolean {
    const hash = hashOf(encoded);
    const known = this.#slots[hash % eventsMax];
    if (known?.hash !== hash || !sameBytes(known.encoded, encoded)) return false;
    if (known.senders.length < sendersMax) known.senders.push(from);
    return true;
  }
}

function hashOf(encoded: Uint8Array): number {
  const end = Math.min(encoded.length, timeEnd);
  let hash = 0;
  for (let at = timeStart; at < end; at += 1)
    hash = (hash * 256 + (encoded[at] as number)) % hashes;
  return hash;
}
