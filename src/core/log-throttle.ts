/**
 * Limits the rate of log messages that other nodes can trigger, so that those nodes cannot fill the disk. The counters
 * in `stats()` still count every occurrence.
 */

/** Minimum interval between two log messages with the same key. */
const everyMs = 60_000;

/** Maximum number of different keys that are logged per `everyMs`. Messages with further keys are suppressed. */
const keysMax = 1024;

interface Logged {
  readonly at: number;
  /** Number of log messages with this key that were suppressed since the time `at`. */
  suppressed: number;
}

export class LogThrottle {
  readonly #logged = new Map<string, Logged>();

  /**
   * Decides whether to log a message with this key.
   * @returns `undefined` if the message must be suppressed. Otherwise, the number of messages that were suppressed
   * since this key was last logged.
   */
  suppressed(key: string, now: number): number | undefined {
    const before = this.#logged.get(key);
    if (before !== undefined && now - before.at < everyMs) {
      before.suppressed += 1;
      return undefined;
    }
    // The key is deleted and inserted again, so that the oldest keys come first in the map.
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
