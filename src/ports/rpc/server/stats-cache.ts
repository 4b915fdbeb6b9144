/** Briefly caches the response to `stats`, because reading the statistics wakes the engine's thread. */

import type { RpcBackend } from '../backend.ts';
import { encodeValues, valueOf } from '../messages.ts';
import { commands } from '../protocol.ts';

export const statsAgeMsMax = 10;

interface CachedStats {
  readonly at: number;
  readonly revision: number;
  /** The encoded response, or a promise of it while the statistics are being read. */
  body: Uint8Array | Promise<Uint8Array>;
}

export class StatsCache {
  readonly #backend: Pick<RpcBackend, 'revision' | 'stats'>;
  #cached: CachedStats | undefined;

  constructor(backend: Pick<RpcBackend, 'revision' | 'stats'>) {
    this.#backend = backend;
  }

  body(now: number): Uint8Array | Promise<Uint8Array> {
    const { revision } = this.#backend;
    if (
      this.#cached === undefined ||
      this.#cached.revision !== revision ||
      now - this.#cached.at > statsAgeMsMax
    ) {
      const cached: CachedStats = {
        at: now,
        revision,
        body: this.#read().then((body) => (cached.body = body)),
      };
      this.#cached = cached;
    }
    return this.#cached.body;
  }

  /** Clears the cache. Called for every Serf command except `stats`, because a command might change the statistics. */
  clear(): void {
    this.#cached = undefined;
  }

  async #read(): Promise<Uint8Array> {
    return encodeValues(valueOf(commands.stats.response, await this.#backend.stats()));
  }
}
