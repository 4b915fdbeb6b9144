/**
 * Watches one range of keys, and notices when the watch has gone silent. That happens if the member behind a balancer
 * hangs, while all other requests reach healthy members.
 *
 * etcd's progress notifications show that a quiet watch is alive, but by default they come only every ten minutes. A
 * client cannot ask for one, because the HTTP gateway does not read a request while it sends the response. So a quiet
 * watch is compared with a second, short watch on a new connection. Reading the range would also work, but its cost for
 * etcd grows with the number of instances.
 */

import { FolkmootError } from '../../model/error.ts';
import { answerTimeout } from '../../system/time/answer-timeout.ts';
import { cancellation } from './etcd-client.ts';
import type { EtcdClient, WatchResponse, WatchEvent } from './etcd-client.ts';
import type { Range } from './etcd-keys.ts';

/** A balancer can choose the hung member for any new connection. So one failure does not mean that etcd is down. */
const attemptsMax = 3;

/** How long the second watch listens. etcd sends past events within 100 ms, unless it is overloaded. */
const listenMs = 1_000;

export interface WatchListener {
  created(this: void): void;
  changed(this: void, event: WatchEvent): void;
}

export class EtcdWatch {
  readonly #client: EtcdClient;
  readonly #range: Range;
  /** The listener has all changes up to this revision. */
  #revision: number;
  #isCreated = false;
  /** Whether a message has arrived since the last call of `verify`. */
  #hasReceived = false;

  constructor(client: EtcdClient, range: Range, revision: number) {
    this.#client = client;
    this.#range = range;
    this.#revision = revision;
  }

  get revision(): number {
    return this.#revision;
  }

  /** Reports all changes after the first revision, until the watch ends or fails. */
  async run(listener: WatchListener, signal: AbortSignal): Promise<void> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        for await (const response of this.#open(signal)) this.#take(response, listener);
        return;
      } catch (error) {
        const isFinal = this.#isCreated || signal.aborted || FolkmootError.is(error);
        if (isFinal || attempt === attemptsMax) throw error;
      }
    }
  }

  /** Throws if the watch has been silent since the last call, although its range has changed up to `revision`. */
  async verify(revision: number, signal: AbortSignal): Promise<void> {
    const isQuiet = this.#isCreated && !this.#hasReceived;
    this.#hasReceived = false;
    if (!isQuiet || revision <= this.#revision) return;
    const hasChanged = await this.#hasChanged(revision, signal);
    if (this.#hasReceived || hasChanged === undefined) return;
    if (hasChanged) throw new Error('a watch has gone silent');
    this.#revision = revision;
  }

  #open(signal: AbortSignal): AsyncGenerator<WatchResponse> {
    const options = { fragment: true, progress_notify: true };
    const watch = { ...this.#range, start_revision: `${this.#revision + 1}`, ...options };
    return this.#client.watch(watch, signal);
  }

  #take(response: WatchResponse, { created, changed }: WatchListener): void {
    const { canceled = false, events = [], header } = response;
    if (canceled) throw cancellation(response);
    this.#hasReceived = true;
    if (response.created === true) {
      this.#isCreated = true;
      return created();
    }
    // A message without events is a progress notification.
    const revision = events.at(-1)?.kv.mod_revision ?? header?.revision ?? 0;
    this.#revision = Math.max(this.#revision, Number(revision));
    for (const event of events) changed(event);
  }

  /** Asks a second watch whether the range has changed up to `revision`. Returns `undefined` if that watch fails. */
  async #hasChanged(revision: number, signal: AbortSignal): Promise<boolean | undefined> {
    const listening = new AbortController();
    const end = (): void => listening.abort();
    let cancelTimeout: (() => void) | undefined;
    let hasChanged = false;
    signal.addEventListener('abort', end);
    try {
      for await (const { events = [], compact_revision } of this.#open(listening.signal)) {
        // Listen to the end even after a change, so that the first watch has time to report it too.
        cancelTimeout ??= answerTimeout(listenMs, end);
        // A compaction has discarded the answer, so assume the worst.
        hasChanged ||= compact_revision !== undefined;
        hasChanged ||= events.some(({ kv }) => Number(kv.mod_revision) <= revision);
      }
    } catch {
      // Either the time is over, or the connection has failed and the next call of `verify` asks again.
    } finally {
      cancelTimeout?.();
      signal.removeEventListener('abort', end);
    }
    return hasChanged || (listening.signal.aborted ? false : undefined);
  }
}
