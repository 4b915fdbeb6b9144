/**
 * Manages the grace period in which a registry keeps entries that have vanished from the server.
 * During an outage of the server, the leases of live processes can expire. The grace period gives those processes time
 * to write their entries again.
 *
 * Each outage starts the period anew. So that frequent outages cannot keep a dead entry for ever, an entry is also
 * released when it has been missing for `graceMs` of the time in which the server was available.
 */

import type { Clock } from '../../registry/clock.ts';

export interface GracePeriodOptions {
  readonly clock: Clock;
  /** How long the registry keeps entries that vanished from the server, so that their owners can write them again. */
  readonly graceMs: number;
  /** Releases the entries that have been retained since this value of {@link GracePeriod.uptimeMs}, or longer. */
  release(this: void, retainedAt: number): void;
}

export class GracePeriod {
  readonly #options: GracePeriodOptions;
  /** The deadline for the server's next answer. After this time, the server counts as unavailable. */
  #silentAt = Infinity;
  #isLost = false;
  /** Whether the entries are being read again after the end of a watch. */
  #isRereading = false;
  #uptimeMs = 0;
  /** The time up to which `#uptimeMs` is counted. */
  #countedAt = Infinity;
  #cancel: (() => void) | undefined;

  constructor(options: GracePeriodOptions) {
    this.#options = options;
  }

  get isOpen(): boolean {
    return this.#cancel !== undefined || this.#isRereading || this.#isAway;
  }

  /** A clock that runs only while the server is available. */
  get uptimeMs(): number {
    const until = Math.min(this.#options.clock.now(), this.#silentAt);
    return this.#uptimeMs + (this.#isLost ? 0 : Math.max(0, until - this.#countedAt));
  }

  /** Records that the server has answered a renewal. The next renewal follows within `nextMs`. */
  received(nextMs: number): void {
    if (this.#isAway) this.open();
    this.#count();
    // A lease can expire after two renewal intervals. So wait only 1.5 intervals, to notice an outage in time.
    this.#silentAt = this.#options.clock.now() + 1.5 * nextMs;
    this.#releaseOld();
  }

  /** Records a lost connection. Vanished entries are kept until `graceMs` after the end of the outage. */
  lost(): void {
    this.#count();
    this.#isLost = true;
  }

  /** Records the end of a watch. Entries that vanish before `back` are kept, because the server may be another one. */
  interrupted(): void {
    this.#isRereading = true;
  }

  /** Records that all entries have been read. After a lost connection, this starts a grace period of `graceMs`. */
  back(): void {
    this.#count();
    if (this.#isLost) this.open();
    this.#isLost = false;
    this.#isRereading = false;
    this.#releaseOld();
  }

  /** Starts a grace period of `graceMs`, during which vanished entries are kept. */
  open(): void {
    const { clock, graceMs, release } = this.#options;
    this.end();
    this.#cancel = clock.after(graceMs, () => {
      this.#cancel = undefined;
      // If the server is still unavailable, do not end the grace period. The server's next answer restarts this timer.
      if (!this.#isAway) release(Infinity);
    });
  }

  end(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #count(): void {
    this.#uptimeMs = this.uptimeMs;
    this.#countedAt = this.#options.clock.now();
  }

  #releaseOld(): void {
    if (!this.#isLost) this.#options.release(this.#uptimeMs - this.#options.graceMs);
  }

  /**
   * Whether the server is unavailable. This getter compares times instead of using a timer. A paused server might
   * resume and report expired entries before a timer fires.
   */
  get #isAway(): boolean {
    return this.#isLost || this.#options.clock.now() > this.#silentAt;
  }
}
