/** Buffers log lines while the agent starts, so that they do not mix with the start-up banner. */

/** Maximum number of buffered lines. The oldest lines are dropped first. */
export const gatedLinesMax = 4096;

export class LogGate {
  readonly #out: (text: string) => void;
  readonly #linesMax: number;
  #buffered: string[] | undefined = [];

  constructor(out: (text: string) => void, linesMax = gatedLinesMax) {
    this.#out = out;
    this.#linesMax = linesMax;
  }

  write(text: string): void {
    if (this.#buffered === undefined) {
      this.#out(text);
      return;
    }
    if (this.#buffered.length >= this.#linesMax) this.#buffered.shift();
    this.#buffered.push(text);
  }

  /** Writes the buffered lines, and stops buffering. Idempotent. */
  open(): void {
    const buffered = this.#buffered ?? [];
    this.#buffered = undefined;
    for (const text of buffered) this.#out(text);
  }
}
