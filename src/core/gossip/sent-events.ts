/** The user events that have had their first round, and wait for acknowledgements ({@link ./passive-acks.ts}). */

import type { Address } from '../../model/addresses/address.ts';

export interface SentEvent {
  /** The event in the form that packets carry. */
  readonly message: Uint8Array;
  /** The nodes from which the event has arrived. The list grows with each further copy. */
  readonly senders: readonly Address[];
  readonly sentAt: number;
  readonly isSecondTry: boolean;
  transmits: number;
}

/**
 * A node watches for acknowledgements after more than `rounds` first rounds, each within `gapIntervals` of the last.
 * That is much less than a steady stream needs. Others rely on the node even if the stream reaches it unevenly.
 */
const watchAfter = { rounds: 4, gapIntervals: 5 } as const;

export class SentEvents {
  #rounds = 0;
  #roundsEndAt = -Infinity;
  /** Oldest first. The rate limit of first rounds bounds the length. */
  readonly #events: SentEvent[] = [];

  get size(): number {
    return this.#events.length;
  }

  /** Called for each first round that carries user events. */
  roundSent(now: number, gossipIntervalMs: number): void {
    this.#rounds = now < this.#roundsEndAt ? this.#rounds + 1 : 1;
    this.#roundsEndAt = now + watchAfter.gapIntervals * gossipIntervalMs;
  }

  /** Whether new events should wait for acknowledgements. */
  isWatching(now: number): boolean {
    return this.#rounds > watchAfter.rounds && now < this.#roundsEndAt;
  }

  add(event: SentEvent): void {
    this.#events.push(event);
  }

  /** Removes and returns the events that were sent at `time` or earlier. */
  takeSentBy(time: number): readonly SentEvent[] {
    const later = this.#events.findIndex(({ sentAt }) => sentAt > time);
    return this.#events.splice(0, later < 0 ? Infinity : later);
  }
}
