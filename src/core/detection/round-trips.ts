/**
 * How far away each member is. A wait for an ack must cover that distance. The time that a refusal takes says nothing
 * about it, because a proxy or a firewall on this machine refuses at once.
 */

/** A member that was never measured is assumed to be as distant as the farthest of this many recent estimates. */
const recentMax = 16;

export class RoundTrips {
  readonly #byName = new Map<string, { readonly latestMs: number; readonly estimateMs: number }>();
  readonly #recentMs: number[] = [];

  /** Load can only lengthen a round trip, so the estimate is the shorter of the last two. */
  measured(name: string, latestMs: number): void {
    const estimateMs = Math.min(latestMs, this.#byName.get(name)?.latestMs ?? Infinity);
    this.#byName.set(name, { latestMs, estimateMs });
    if (this.#recentMs.push(estimateMs) > recentMax) this.#recentMs.shift();
  }

  /** The time in which an ack from the member is due: its round trip, and half as much again for jitter. */
  ackMs(name: string): number {
    return 1.5 * (this.#byName.get(name)?.estimateMs ?? Math.max(0, ...this.#recentMs));
  }

  forget(name: string): void {
    this.#byName.delete(name);
  }
}
