/** Buffers log lines while the agent starts, so that they do not mix with the start-up banner. */

/** Maximum number of buffered lines. The oldest lines are dropped first. */
export const gatedLinesMax = 4096;

export class LogGate {
  readonly #out: (text: string) => void;
  readonly #linesMax: number;
  #held: string[] | undefined = [];

  constructor(out: (text: string) => void, linesMax = gatedLinesMax) {
    this.#out = out;
    this.#linesMax = linesMax;
  }

  write(text: string): void {
    if (this.#held === undefined) {
      this.#out(text);
      return;
    }
    if (this.#held.length >= this.#linesMax) this.#held.shift();
    this.#held.push(text);
  }

  /** Writes the buffered lines, and stops buffering. Idempotent. */
  open(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const text of held) this.#out(text);
  }
}
