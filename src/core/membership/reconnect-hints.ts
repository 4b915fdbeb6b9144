/** Knows which failed members deserve a reconnect over TCP, where a datagram would be cheaper ({@link ./failed-members.ts}). */

import type { Fact } from '../../model/members/fact.ts';

export class ReconnectHints {
  /** The members whose last answer to a probe came only by TCP. A reconnect by UDP would not find them. */
  readonly tcpOnly = new Set<string>();
  /** For each failed member, the number of live nodes before its failure. With that many again, it has been replaced. */
  readonly #sizeBeforeFailure = new Map<string, number>();

  fact({ kind, name }: Fact, liveNodes: number): void {
    if (kind === 'member-failed') this.#sizeBeforeFailure.set(name, liveNodes + 1);
    if (kind !== 'member-reaped') return;
    this.tcpOnly.delete(name);
    this.#sizeBeforeFailure.delete(name);
  }

  isReplaced(name: string, liveNodes: number): boolean {
    return liveNodes >= (this.#sizeBeforeFailure.get(name) ?? 0);
  }

  markReplaced(name: string): void {
    this.#sizeBeforeFailure.delete(name);
  }
}
