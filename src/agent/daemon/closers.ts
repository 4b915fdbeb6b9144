/** Closes resources once, in reverse order of opening. If one fails to close, the others are still closed. */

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
