/** Fetches missing records from each peer. `registry.follow` supplies the peers, and retries after errors. */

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
  /** Identifies the peer's process. A restarted server has a new origin, and counts as a new peer. */
  readonly origin: string;
  readonly url: string;
}

const waitMs = 1_000;
const answerTimeoutMs = 3_000;

export class Replicator {
  readonly #store: Store;
  readonly #copies: Copies;
  /** The origins that are fetched directly from their own server. Other peers do not need to send these. */
  readonly #connected = new Set<string>();

  constructor(store: Store, copies: Copies) {
    this.#store = store;
    this.#copies = copies;
  }

  /**
   * Runs until `signal` aborts or a request fails. The next run continues after the last stored record. `onConnect` is
   * called at the peer's first answer.
   */
  async replicate(peer: Peer, signal: AbortSignal, onConnect?: () => void): Promise<void> {
    this.#copies.join(peer.origin);
    signal.addEventListener('abort', () => {
      this.#copies.leave(peer.origin);
      this.#connected.delete(peer.origin);
    });
    for (;;) {
      const records = await this.#ask(peer, signal);
      signal.throwIfAborted();
      this.#store.take(records);
      if (!this.#connected.has(peer.origin)) onConnect?.();
      this.#connected.add(peer.origin);
    }
  }

  /** Sends one long-poll request. The peer responds as soon as it has new records. */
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
