/** Closes resources once, in reverse order of opening. A failure of one does not stop the others. */

export class Closers {
  readonly #closers: (() => Promise<void> | void)[] = [];
  #closed: Promise<void> | undefined;

  add(close: () => Promise<void> | void): void {
    this.#closers.push(close);
  }

  /** Idempotent. Never rejects, because at the end nobody could act on the error. */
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
