/**
 * Counts the instances that a service should have in a zone, healthy or not. Those that are long gone count only until
 * they are replaced, so that a zone that has lost machines does not seem complete.
 */

interface Instance {
  readonly nodeStatus: string;
  readonly isLongGone?: boolean | undefined;
}

export class ZoneSize {
  #beforeFailure = 0;
  #isShort = false;

  /** `listed` holds all instances of the zone. Call this regularly, because it notes the size before a failure. */
  count(listed: readonly Instance[]): number {
    const recent = listed.filter(({ isLongGone }) => isLongGone !== true).length;
    const running = listed.filter(({ nodeStatus }) => nodeStatus !== 'failed').length;
    const expected = Math.min(this.#beforeFailure, listed.length);
    this.#isShort = running < expected && (this.#isShort || running < recent);
    this.#beforeFailure = this.#isShort ? expected : running;
    return this.#isShort ? Math.max(recent, expected) : recent;
  }
}
