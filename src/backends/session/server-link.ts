/**
 * Keeps a registry connected to its server. A session begins with connecting, and ends at the first failure.
 * Each session reads all entries and follows their changes. It also renews this registry's own entries, and verifies
 * that the server has them. The next session starts after an exponential back-off with jitter.
 */

import { setMaxListeners } from 'node:events';

import { abortable } from '../../node/abort.ts';
import { backOffMs } from '../../utils/back-off.ts';
import { Deferred } from '../../utils/deferred.ts';
import { FolkmootError } from '../../model/error.ts';
import { FailureTexts } from '../../utils/failure-texts.ts';
import type { Random } from '../../utils/random.ts';
import type { NodeLogger } from '../../node/logger.ts';
import { reasonOf } from '../../model/checks/check-result.ts';
import { answerTimeout } from '../../system/time/answer-timeout.ts';
import type { Backend, Sink } from '../backend.ts';
import { connectionError, isRefusal, RateLimitError } from '../transport/connection-error.ts';
import type { OwnEntries } from './own-entries.ts';
import type { ServerView } from '../entries/server-view.ts';
import type { RenewalPolicy } from './renewal-policy.ts';
import type { WriteTimeouts } from './write-timeouts.ts';

/** Minimum and maximum delay before reconnecting. */
const reconnectMsMin = 100;
const reconnectMsMax = 10_000;

/** Minimum interval between lease renewals, even if an entry on the server has a very short TTL. */
const paceMsMin = 333;

/** The time that a watch must last before its end is blamed on a proxy's timeout, rather than on the server. */
const watchMsMin = 500;

/** The time that a connection must last before the reconnect back-off is reset. */
export const steadyMs = 10_000;

export interface ServerLinkOptions {
  readonly backend: Backend;
  readonly view: ServerView;
  readonly writeTimeouts: WriteTimeouts;
  readonly log: NodeLogger;
  readonly random: Random;
  readonly renewMs: RenewalPolicy['renewMs'];
  now(this: void): number;
  /** Resolves after `ms`, or rejects when the signal is aborted. The timer keeps the process alive. */
  pause(this: void, ms: number, signal: AbortSignal): Promise<void>;
}

export class ServerLink {
  readonly #options: ServerLinkOptions;
  readonly #closing = new AbortController();
  #session: AbortController | undefined;
  #running: Promise<void> = Promise.resolve();
  #reason: unknown;

  constructor(options: ServerLinkOptions) {
    const { backend, writeTimeouts, log } = options;
    this.#options = options;
    backend.listen?.({
      answered: () => writeTimeouts.answered(),
      failed: (error) => {
        this.#reason = error;
        if (!(error instanceof RateLimitError)) return;
        log.warn({ reason: error.message }, `${backend.product} limits the rate of requests`);
      },
    });
  }

  /** A signal that is aborted when the current connection is lost, or `undefined` while disconnected. */
  get session(): AbortSignal | undefined {
    return this.#session?.signal;
  }

  /**
   * Connects, and resolves when all services have been read from the server once.
   *
   * @throws FolkmootError `ERR_BACKEND` if the server refuses a request, or `ERR_BACKEND_CONNECTION` if no server
   * answers within `timeoutMs`.
   */
  async open(own: OwnEntries, timeoutMs: number): Promise<void> {
    const { now, backend } = this.#options;
    const connected = new Deferred();
    this.#running = this.#run(own, connected.resolve, connected.reject);
    const giveUp = (): void =>
      connected.reject(connectionError(backend.product, timeoutMs, this.#reason));
    const cancelTimeout = answerTimeout(timeoutMs, giveUp, {
      now,
      after: (ms, run) => this.#startTimer(ms, run),
    });
    try {
      await connected.promise;
    } catch (error) {
      await this.close();
      throw error;
    } finally {
      cancelTimeout();
    }
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#session?.abort(this.#closing.signal.reason);
    await this.#running;
  }

  /** Calls `run` after `ms`. Returns a function that cancels the call. */
  #startTimer(ms: number, run: () => void): () => void {
    const { pause } = this.#options;
    const timer = new AbortController();
    pause(ms, timer.signal).then(run, ignore);
    return () => timer.abort();
  }

  async #run(
    own: OwnEntries,
    connected: () => void,
    refused: (error: FolkmootError) => void,
  ): Promise<void> {
    const { now, log, view, writeTimeouts, backend, pause, random } = this.#options;
    const { signal } = this.#closing;
    const texts = new FailureTexts();
    let lastReason = '';
    let isOpen = false;
    for (let failures = 0; !signal.aborted; failures += 1) {
      const startedAt = now();
      this.#reason = await this.#runSession(own, () => {
        if (isOpen) log.info({}, `connected to ${backend.product} again`);
        isOpen = true;
        texts.reset();
        view.current();
        connected();
      });
      if (signal.aborted) return;
      if (!isOpen && FolkmootError.is(this.#reason)) return refused(this.#reason);
      writeTimeouts.end();
      const reason = reasonOf(this.#reason);
      if (isOpen) {
        const text = `The connection to ${backend.product} is lost: ${reason.replace(/[.\s]+$/, '')}. The last known services are kept until the connection is back.`;
        view.lost(text, isRefusal(this.#reason));
        // The reason can change, for example from a timeout to a wrong password.
        // The logger turns a repeated reason into one reminder a minute.
        if (texts.shouldLog(reason) || reason === lastReason)
          log.warn({ reason }, `the connection to ${backend.product} is lost`);
        lastReason = reason;
      }
      if (now() - startedAt >= steadyMs) failures = 0;
      // Keep the delay short. A restarted server may have lost this registry's entries. Other registries drop those
      // entries unless this registry writes them again within one TTL.
      const maxMs = Math.min(reconnectMsMax, backend.renewMs);
      const delayMs = backOffMs(failures + 1, { firstMs: reconnectMsMin, maxMs }, random);
      await pause(delayMs, signal).catch(ignore);
    }
  }

  /** Connects and stays connected until the first failure. Returns the reason why the connection ended. */
  async #runSession(own: OwnEntries, current: () => void): Promise<unknown> {
    const session = new AbortController();
    const { signal } = session;
    // Each pending request adds a listener. Remove the limit on listeners, so that Node.js prints no warnings.
    setMaxListeners(0, signal);
    this.#session = session;
    try {
      await this.#renewOnce(own, signal);
      this.#received(this.#paceMs);
      const follow = async (): Promise<never> => {
        await own.flush();
        signal.throwIfAborted();
        return this.#follow(signal, current);
      };
      const ended = Promise.race([this.#renew(own, signal), this.#audit(own, signal), follow()]);
      return await abortable(ended, signal);
    } catch (error) {
      return error;
    } finally {
      this.#session = undefined;
      session.abort();
    }
  }

  /**
   * Follows the server's entries. Proxies close idle connections, so the end of a watch is not yet an outage. It becomes
   * one only if the entries cannot be read again at once.
   */
  async #follow(session: AbortSignal, current: () => void): Promise<never> {
    const { backend, view, now, log } = this.#options;
    for (let isFirst = true; ; isFirst = false) {
      const watch = new AbortController();
      const end = (): void => watch.abort(session.reason);
      setMaxListeners(0, watch.signal);
      session.addEventListener('abort', end);
      let currentAt = Infinity;
      const sink = guarded(view, watch.signal, () => {
        currentAt = now();
        if (isFirst) current();
        else view.current();
      });
      try {
        await backend.follow(sink, watch.signal);
        throw new Error('the server ended the connection');
      } catch (error) {
        if (session.aborted || error instanceof RateLimitError || now() - currentAt < watchMsMin)
          throw error;
        log.debug(
          { reason: reasonOf(error) },
          `the services are read from ${backend.product} again`,
        );
        view.interrupted();
      } finally {
        session.removeEventListener('abort', end);
        watch.abort();
      }
    }
  }

  #received(paceMs: number): void {
    this.#options.view.received(paceMs);
    this.#options.writeTimeouts.answered();
  }

  /**
   * The interval between lease renewals. A late reply to a renewal also reveals that the server is paused.
   * The interval depends on the shortest TTL, so that a pause is detected before any entry expires.
   */
  get #paceMs(): number {
    const { backend, view, renewMs } = this.#options;
    const wantedMs = Math.min(renewMs(), view.shortestTtlMs / 3);
    return Math.min(backend.renewMs, Math.max(paceMsMin, wantedMs));
  }

  /** Renews the lease periodically. Renewals do not wait for writes, so the lease survives a slow write. */
  async #renew(own: OwnEntries, signal: AbortSignal): Promise<never> {
    const { pause } = this.#options;
    await pause(this.#paceMs, signal);
    for (;;) {
      const paceMs = this.#paceMs;
      const renewed = this.#renewOnce(own, signal).then(() => {
        this.#received(paceMs);
        void own.flush(); // Never rejects: `flush` logs its failures.
      });
      await Promise.all([renewed, pause(paceMs, signal)]);
    }
  }

  /**
   * Renews the lease, and checks that the servers have a leader. A Consul agent takes renewals and writes without a
   * leader, and passes them on later. So both go on during an outage, or live services would be critical after it.
   */
  async #renewOnce(own: OwnEntries, signal: AbortSignal): Promise<void> {
    const { backend, pause } = this.#options;
    await own.renew(signal);
    if (backend.requireLeader === undefined) return;
    const answered = new AbortController();
    const renewMeanwhile = async (): Promise<never> => {
      for (;;) {
        await pause(backend.renewMs, answered.signal);
        await own.renew(signal);
      }
    };
    const required = backend.requireLeader(signal).catch(async (error: unknown) => {
      await own.flush();
      throw error;
    });
    try {
      // The agent holds the question about the leader for seconds while it looks for a server.
      await Promise.race([required, renewMeanwhile()]);
    } finally {
      answered.abort();
    }
  }

  async #audit(own: OwnEntries, signal: AbortSignal): Promise<never> {
    const { backend, pause } = this.#options;
    for (;;) {
      await own.audit(signal);
      await pause(backend.renewMs, signal);
    }
  }
}

/** Returns callbacks that pass the server's updates on to `view`, until `signal` is aborted. */
function guarded(view: ServerView, signal: AbortSignal, current: () => void): Sink {
  const unless = <Args extends readonly unknown[]>(take: (...args: Args) => void) => {
    return (...args: Args): void => {
      if (!signal.aborted) take(...args);
    };
  };
  return {
    all: unless((entries) => view.all(entries)),
    service: unless((name, entries) => view.service(name, entries)),
    services: unless((names) => view.services(names)),
    entry: unless((key, entry) => view.entry(key, entry)),
    restarted: unless(() => view.restarted()),
    unreadable: unless((key, reason) => view.unreadable(key, reason)),
    warn: unless((text, reason) => view.warn(text, reason)),
    current: unless(current),
  };
}

function ignore(): void {
  // The pause was aborted on purpose.
}
