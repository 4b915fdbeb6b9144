/** POST requests to a service, one after the other on several connections. A POST that breaks is not sent again. */

import { inspect } from 'node:util';

import type { Registry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import type { RegistryDispatcherOptions } from 'folkmoot/undici';
import { fetch } from 'undici';

import { waitFor } from '../results/wait-for.ts';

export class SteadyRequests {
  readonly #answers: string[] = [];
  readonly #failures: string[] = [];
  readonly #dispatcher;
  readonly #loops: readonly Promise<void>[];
  #isEnding = false;

  constructor(
    registry: Registry,
    url: string,
    atOnce: number,
    options?: RegistryDispatcherOptions,
  ) {
    this.#dispatcher = registryDispatcher(registry, options);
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
        // With `request`, undici would hide a refusal by an HTTP/2 server, and send the body again.
        const response = await fetch(url, { ...options, redirect: 'manual' });
        const text = await response.text();
        if (response.status >= 300) throw new Error(`${response.status} ${text}`);
        this.#answers.push(text);
      }
    } catch (error) {
      this.#failures.push(inspect(error));
    }
  }
}
