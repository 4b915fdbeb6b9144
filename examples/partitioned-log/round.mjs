// One request to several holders, and the answers that have come so far.
import { processOf } from './copies.mjs';

export class Round {
  /** The latest failure. */
  error;
  #request;
  #running = new Set();
  #answers = new Map();
  #onChange;

  constructor(request) {
    this.#request = request;
  }

  get isOver() {
    return this.#running.size === 0;
  }

  /**
   * Asks a holder again only if it has failed, or if its answer `isOutdated`. Otherwise the retries for one full disk
   * would fill the others.
   */
  ask(holders, isOutdated = () => false) {
    for (const holder of holders) {
      const name = processOf(holder);
      const isDue = !this.#answers.has(name) || isOutdated(this.#answers.get(name));
      if (isDue && !this.#running.has(name)) void this.#run(name, holder);
    }
  }

  answered(holders) {
    return holders.filter((holder) => this.#answers.has(processOf(holder)));
  }

  answerOf(holder) {
    return this.#answers.get(processOf(holder));
  }

  /** Resolves to `true` as soon as the condition holds, or to `false` after `ms`. */
  async until(condition, ms) {
    if (condition()) return true;
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms, false);
      this.#onChange = () => {
        if (!condition()) return;
        clearTimeout(timer);
        resolve(true);
      };
    });
  }

  async #run(name, holder) {
    this.#running.add(name);
    try {
      this.#answers.set(name, await this.#request(holder));
    } catch (error) {
      this.error = error;
    }
    this.#running.delete(name);
    this.#onChange?.();
  }
}
