/** Caches the network coordinates of all nodes. All web pages share the cache, so the engine gets fewer requests. */

import { internalsOf } from '../../node/internals.ts';
import type { ShownPlace } from './protocol.ts';
import type { UiSources } from './ui-sources.ts';

/** Maximum age of the cached coordinates. Caching is safe, because coordinates change slowly. */
const ageMsMax = 5_000;

export class Places {
  readonly #node: UiSources['node'];
  #answer: Promise<readonly ShownPlace[]> | undefined;
  #askedAt = 0;

  constructor({ node }: UiSources) {
    this.#node = node;
  }

  /** @throws FolkmootError `ERR_OPTION` if coordinates are turned off. */
  read(): Promise<readonly ShownPlace[]> {
    const now = performance.now();
    if (this.#answer === undefined || now - this.#askedAt >= ageMsMax) {
      this.#askedAt = now;
      this.#answer = this.#ask();
    }
    return this.#answer;
  }

  async #ask(): Promise<readonly ShownPlace[]> {
    // The result is unused. The only purpose of this call is to throw a helpful error if coordinates are turned off.
    await this.#node.coordinate();
    const view = await internalsOf(this.#node).runtime.coordinates();
    return [...view].map(([name, coordinate]) => ({ name, ...coordinate }));
  }
}
