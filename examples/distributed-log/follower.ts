/** Fetches from one other server what this one lacks, from the offset on that it has, until it is stopped. */

import { text } from 'node:stream/consumers';

import { Bell } from './bell.ts';
import { post } from './post.ts';
import { bodyLengthMax, parseRecords } from './record.ts';
import type { LogRecord, Offsets } from './record.ts';
import type { Peer } from './replicator.ts';
import type { Store } from './store.ts';

/** What a server asks another for. */
export interface ReplicateRequest {
  /** Who asks. */
  readonly reader: string;
  /** What it has: where to go on, and what it may be counted for in acknowledgements. */
  readonly have: Readonly<Record<string, number>>;
  /** Origins that it gets from elsewhere. */
  readonly skip: readonly string[];
  /** How long to wait for something new before an empty answer. */
  readonly waitMs: number;
}

/** An answer is as long as a page of each origin that the reader lacks; beyond this it is refused. */
export const answerBytesMax = 1024 * 1024 + 8 * bodyLengthMax;

const waitMs = 1_000;
const answerTimeoutMs = 3_000;
const retryMsMin = 50;
const retryMsMax = 1_000;

export class Follower {
  readonly peer: Peer;
  readonly #store: Store;
  readonly #others: () => readonly string[];
  readonly #stopped = new Bell();
  #request: AbortController | undefined;
  #isStopped = false;
  #isConnected = false;

  constructor(peer: Peer, store: Store, others: () => readonly string[]) {
    this.peer = peer;
    this.#store = store;
    this.#others = others;
  }

  /** Whether its last request was answered. */
  get isConnected(): boolean {
    return this.#isConnected;
  }

  stop(): void {
    this.#isStopped = true;
    this.#request?.abort();
    this.#stopped.ring();
  }

  async run(): Promise<void> {
    let retryMs = retryMsMin;
    while (!this.#isStopped) {
      try {
        this.#store.take(await this.#ask());
        this.#isConnected = true;
        retryMs = retryMsMin;
      } catch {
        // Gone, or busy: until the registry says that it is gone, it is asked again. Whatever it had
        // sent before was stored in whole records; the next request goes on from there.
        this.#isConnected = false;
        if (!this.#isStopped) await this.#stopped.next(retryMs);
        retryMs = Math.min(2 * retryMs, retryMsMax);
      }
    }
  }

  /** One request: it is answered as soon as there is something, so nobody polls in vain. */
  async #ask(): Promise<readonly LogRecord[]> {
    const request: ReplicateRequest = {
      reader: this.#store.origin,
      have: textOf(this.#store.offsets),
      skip: this.#others(),
      waitMs: this.#isConnected ? waitMs : 0,
    };
    const abort = new AbortController();
    this.#request = abort;
    const timer = setTimeout(() => abort.abort(), answerTimeoutMs);
    try {
      return await this.#fetch(request, abort.signal);
    } finally {
      clearTimeout(timer);
    }
  }

  async #fetch(request: ReplicateRequest, signal: AbortSignal): Promise<readonly LogRecord[]> {
    const response = await post(`${this.peer.url}/replicate`, JSON.stringify(request), signal);
    const length = Number(response.headers['content-length'] ?? Infinity);
    if (response.statusCode === 200 && length <= answerBytesMax)
      return parseRecords(await text(response));
    response.destroy();
    throw new Error(`${this.peer.origin} answers ${response.statusCode} with ${length} bytes`);
  }
}

function textOf(offsets: Offsets): Readonly<Record<string, number>> {
  return Object.fromEntries(offsets);
}
