/** Whether a machine's process is paused. A pause can begin before the process has created its engine. */

export class PauseState {
  /** The virtual time at which the pause began, or `undefined` if there is no pause. */
  since: number | undefined;
  #isStarting = false;

  /** Whether a process has been started, but has no engine yet. */
  get isStarting(): boolean {
    return this.#isStarting;
  }

  starting(): void {
    this.#isStarting = true;
  }

  /** A pause of the starting process goes on. Any other pause belonged to an earlier engine. */
  engineCreated(): void {
    if (!this.#isStarting) this.since = undefined;
    this.#isStarting = false;
  }

  ended(): void {
    this.#isStarting = false;
    this.since = undefined;
  }
}
