/**
 * Decides which error texts of one lasting failure are logged. A new text can mean a new cause, but some texts differ
 * each time, for example by a request id. So the gaps between the logged texts double.
 */
export class FailureTexts {
  #logged: string | undefined;
  #differing = 0;

  shouldLog(text: string): boolean {
    if (text === this.#logged) return false;
    this.#differing += 1;
    if (!Number.isInteger(Math.log2(this.#differing))) return false;
    this.#logged = text;
    return true;
  }

  /** Call this when the failure has ended. */
  reset(): void {
    this.#logged = undefined;
    this.#differing = 0;
  }
}
