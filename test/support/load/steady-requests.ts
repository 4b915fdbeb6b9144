/** POST requests to a service, one after the other on several connections. A POST that breaks is not sent again. */

import type { Registry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { request } from 'undici';

import { waitFor } from '../results/wait-for.ts';

export class SteadyRequests {
  readonly #answers: string[] = [];
  readonly #failures: string[] = [];
  readonly #dispatcher;
  readonly #loops: readonly Promise<void>[];
  #isEnding = false;

  constructor(registry: Registry, url: string, atOnce: number) {
    this.#dispatcher = registryDispatcher(registry);
    this.#loops = Array.from({ length: atOnce }, () => this.#run(url));
  }

  /** Waits until so many more requests are answered. */
  async more(count: number): Promise<void> {
    const wanted = this.#answers.length + count;
    await waitFor(() => this.#answers.length >= wanted || this.#failures.length > 0);
  }

  async end(): Promise<{ readonly answers: string[]; readonly failures: string[] }> {
    this.#isEnding = true;
    await Promise.all(this.#loops);
    await this.#dispatcher.close();
    return { answers: this.#answers, failures: this.#failures };
  }

  /** Each loop ends at its first failure. */
  async #run(url: string): Promise<void> {
    try {
      while (!this.#isEnding) {
        const options = { dispatcher: this.#dispatcher, method: 'POST', body: 'x' } as const;
        const { statusCode, body } = await request(url, options);
        const text = await body.text();
        if (statusCode >= 300) throw new Error(`${statusCode} ${text}`);
        this.#answers.push(text);
      }
    } catch (error) {
      this.#failures.push(String(error));
    }
  }
}
