/** A signal that can fire many times. It carries no value, so each waiter checks its own condition. */

export class Bell {
  readonly #waiting = new Set<() => void>();

  ring(): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const wake of waiting) wake();
  }

  /** Resolves at the next call of `ring`, or after `timeoutMs`. */
  next(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, timeoutMs);
      this.#waiting.add(wake);
    });
  }

  /** Checks `isDone` after each ring. Resolves to true once it holds, or to false after `timeoutMs`. */
  async until(isDone: () => boolean, timeoutMs: number): Promise<boolean> {
    const deadline = performance.now() + timeoutMs;
    while (!isDone()) {
      const remainingMs = deadline - performance.now();
      if (remainingMs <= 0) return false;
      await this.next(remainingMs);
    }
    return true;
  }
}
