/**
 * Recognises further copies of a user event without decoding them. Gossip delivers each event about eight times, and
 * all nodes forward it byte for byte. This is only a shortcut: the event window catches the copies that it misses.
 */

import { sameBytes } from '../../model/bytes.ts';

/** Maximum number of remembered events. It is a prime, so that consecutive Lamport times get different hashes. */
const eventsMax = 127;

/** The hash covers the start of a message, where Serf and Folkmoot write the Lamport time. */
const hashedBytes = 21;

export class EventCopies {
  readonly #byHash = new Map<number, Uint8Array>();

  /** Remembers the encoding of an event that has been delivered. */
  remember(encoded: Uint8Array): void {
    this.#byHash.set(hashOf(encoded), encoded);
  }

  has(encoded: Uint8Array): boolean {
    const known = this.#byHash.get(hashOf(encoded));
    return known !== undefined && sameBytes(known, encoded);
  }
}

function hashOf(encoded: Uint8Array): number {
  const end = Math.min(encoded.length, hashedBytes);
  let hash = 0;
  for (let at = 0; at < end; at += 1) hash = (hash * 256 + (encoded[at] as number)) % eventsMax;
  return hash;
}
