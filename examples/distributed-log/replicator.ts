/** Fetches from each other server what this one lacks. `registry.follow` says from whom, and tries again. */

import { text } from 'node:stream/consumers';

import { answerBytesMax } from './answers.ts';
import type { ReplicateRequest } from './answers.ts';
import type { Copies } from './copies.ts';
import { post } from './post.ts';
import { parseRecords } from './record.ts';
import type { LogRecord } from './record.ts';
import type { Store } from './store.ts';

/** Another log server, as it announced itself. */
export interface Peer {
  /** Its life: a server that was started again is another peer. */
  readonly origin: string;
  readonly url: string;
}

const waitMs = 1_000;
const answerTimeoutMs = 3_000;

export class Replicator {
  readonly #store: Store;
  readonly #copies: Copies;
  /** Origins that come from their own server, so that nobody else need send them. */
  readonly #connected = new Set<string>();

  constructor(store: Store, copies: Copies) {
    this.#store = store;
    this.#copies = copies;
  }

  /** Runs until `signal` is aborted or a request fails. Records are stored whole, so the next run goes on there. */
  async replicate(peer: Peer, signal: AbortSignal): Promise<void> {
    this.#copies.join(peer.origin);
    signal.addEventListener('abort', () => {
      this.#copies.leave(peer.origin);
      this.#connected.delete(peer.origin);
    });
    for (;;) {
      const records = await this.#ask(peer, signal);
      signal.throwIfAborted();
      this.#store.take(records);
      this.#connected.add(peer.origin);
    }
  }

  /** One request: it is answered as soon as there is something, so nobody polls in vain. */
  async #ask({ origin, url }: Peer, signal: AbortSignal): Promise<readonly LogRecord[]> {
    const request: ReplicateRequest = {
      reader: this.#store.origin,
      have: Object.fromEntries(this.#store.offsets),
      skip: [...this.#connected].filter((other) => other !== origin),
      waitMs: this.#connected.has(origin) ? waitMs : 0,
    };
    const limits = { signal, timeoutMs: answerTimeoutMs };
    const response = await post(`${url}/replicate`, JSON.stringify(request), limits);
    const length = Number(response.headers['content-length'] ?? Infinity);
    if (response.statusCode === 200 && length <= answerBytesMax)
      return parseRecords(await text(response));
    response.destroy();
    throw new Error(`${origin} answers ${response.statusCode} with ${length} bytes`);
  }
}
