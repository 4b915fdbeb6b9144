/** A map that forgets its oldest entries, for messages whose last arrival cannot be known. */

/** Maximum number of user events, and of queries, that a simulated run's timeline follows at a time. */
export const timelineFollowedMax = 10_000;

export class RecentMap<Value> {
  readonly #entries = new Map<string, Value>();

  get(key: string): Value | undefined {
    return this.#entries.get(key);
  }

  set(key: string, value: Value): void {
    this.#entries.delete(key);
    this.#entries.set(key, value);
    if (this.#entries.size <= timelineFollowedMax) return;
    const [oldest = ''] = this.#entries.keys();
    this.#entries.delete(oldest);
  }

  /** Returns an entry, and removes it. */
  take(key: string): Value | undefined {
    const value = this.#entries.get(key);
    this.#entries.delete(key);
    return value;
  }
}
