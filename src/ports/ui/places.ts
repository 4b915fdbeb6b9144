/** Caches the network coordinates of all nodes. All web pages share the cache, so the engine gets fewer requests. */

import { FolkmootError } from '../../model/error.ts';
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
    const { limits, commands, runtime } = internalsOf(this.#node);
    if (!limits.coordinates) {
      const message =
        'Coordinates are turned off: by disable_coordinates on an agent, or by limits.coordinates in a program.';
      throw new FolkmootError('ERR_OPTION', message, {
        option: 'limits.coordinates',
        value: false,
      });
    }
    await commands.admit('read coordinates', undefined);
    const view = await runtime.coordinates();
    return [...view].map(([name, coordinate]) => ({ name, ...coordinate }));
  }
}
