/**
 * Holds the packets that have waited during a long pause, until the socket is empty. Reading a packet costs far less
 * than acting on it. So a process with little CPU time finds its accusation, and refutes it, before it is paused again.
 */

import { inNextTurn } from '../../system/next-turn.ts';
import { heartbeatMs } from '../alarm.ts';

/** libuv reads this many packets in one tick of the event loop. A tick with fewer has emptied the socket. */
const packetsPerTick = 32;

/** A flood never lets the socket become empty. */
export const heldPacketsMax = 1_024;

export class Backlog {
  readonly #now: () => number;
  readonly #held: (() => void)[] = [];

  constructor(now: () => number) {
    this.#now = now;
  }

  get isHolding(): boolean {
    return this.#held.length > 0;
  }

  hold(handle: () => void): void {
    if (!this.isHolding) this.#awaitEmptySocket();
    this.#held.push(handle);
  }

  #awaitEmptySocket(): void {
    const before = this.#held.length;
    inNextTurn(() => {
      const { length } = this.#held;
      if (length - before < packetsPerTick || length >= heldPacketsMax) {
        // After another pause, a newer accusation may wait in the socket.
        this.release(this.#now() + heartbeatMs);
      }
      if (this.isHolding) this.#awaitEmptySocket();
    });
  }

  /** Handles the packets in the order of their arrival. */
  release(endsAt = Infinity): void {
    while (this.isHolding && this.#now() < endsAt) this.#held.shift()?.();
  }
}
