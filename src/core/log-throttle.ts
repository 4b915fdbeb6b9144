/**
 * Limits the rate of log messages that other nodes can cause, so that they cannot fill a disk.
 * Counters in `stats()` still count every case.
 */

/** Minimum interval between two messages with the same key. */
const everyMs = 60_000;

/** How many different keys are logged within that interval. Messages with further keys are suppressed. */
const keysMax = 1024;

interface Logged {
  readonly at: number;
  /** How many messages were suppressed since then. */
  suppressed: number;
}

export class LogThrottle {
  readonly #logged = new Map<string, Logged>();

  /**
   * Returns `undefined` if a message with this key must be suppressed now. Otherwise marks the key as logged, and
   * returns how many messages were suppressed before.
   */
  suppressed(key: string, now: number): number | undefined {
    const before = this.#logged.get(key);
    if (before !== undefined && now - before.at < everyMs) {
      before.suppressed += 1;
      return undefined;
    }
    // Re-inserted, so that the oldest keys come first.
    this.#logged.delete(key);
    if (this.#logged.size >= keysMax) this.#forgetOld(now);
    if (this.#logged.size >= keysMax) return undefined;
    this.#logged.set(key, { at: now, suppressed: 0 });
    return before?.suppressed ?? 0;
  }

  #forgetOld(now: number): void {
    for (const [key, { at }] of this.#logged) {
      if (now - at < everyMs) break;
      this.#logged.delete(key);
    }
  }
}
