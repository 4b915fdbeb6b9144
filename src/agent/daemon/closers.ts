/** Closes resources in reverse order of opening. Closes each resource only once. Continues after a failure. */

export class Closers {
  readonly #closers: (() => Promise<void> | void)[] = [];
  #closed: Promise<void> | undefined;

  add(close: () => Promise<void> | void): void {
    this.#closers.push(close);
  }

  /** Closes all resources. Idempotent. Ignores errors, so it never rejects. */
  close(): Promise<void> {
    this.#closed ??= this.#closeAll();
    return this.#closed;
  }

  async #closeAll(): Promise<void> {
    for (const close of this.#closers.toReversed()) {
      try {
        await close();
      } catch {
        // Continue with the remaining resources.
      }
    }
  }
}
