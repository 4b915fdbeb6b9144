/**
 * Keeps the connection to a server: one session after another, each of which reads everything, follows it, and
 * renews and audits the own entries. Between them it waits longer and longer, by a random part.
 */

import { setMaxListeners } from 'node:events';

import { abortable } from '../node/abort.ts';
import { backOffMs } from '../model/back-off.ts';
import { FolkmootError } from '../model/error.ts';
import type { Random } from '../model/random.ts';
import type { NodeLogger } from '../node/logger.ts';
import { reasonOf } from '../model/check-result.ts';
import type { Backend, Sink } from './backend.ts';
import { connectionError } from './connection-error.ts';
import type { OwnEntries } from './own-entries.ts';
import type { ServerView } from './server-view.ts';

/** Bounds of the time between two sessions. */
const reconnectMsMin = 100;
const reconnectMsMax = 10_000;

/** The shortest time between two renewals that the TTL of another owner can cause. */
const paceMsMin = 333;

/** A session that lasted so long was a good one: the next wait is the shortest again. */
export const steadyMs = 10_000;

export interface ServerLinkOptions {
  readonly backend: Backend;
  readonly view: ServerView;
  readonly log: NodeLogger;
  readonly random: Random;
  now(this: void): number;
  /** Resolves after so many ms; rejects when the signal is aborted. Keeps the process alive. */
  pause(this: void, ms: number, signal: AbortSignal): Promise<void>;
}

export class ServerLink {
  readonly #options: ServerLinkOptions;
  readonly #closing = new AbortController();
  #session: AbortController | undefined;
  #running: Promise<void> = Promise.resolve();
  /** Why the last session ended. */
  #reason: unknown;

  constructor(options: ServerLinkOptions) {
    this.#options = options;
  }

  /** The signal of the present session; `undefined` while the connection is lost. */
  get session(): AbortSignal | undefined {
    return this.#session?.signal;
  }

  /**
   * Connects, and resolves when everything was read once.
   *
   * @throws FolkmootError `ERR_BACKEND` if the server refuses it, `ERR_BACKEND_CONNECTION` if none could be
   *   reached within `timeoutMs`.
   */
  async open(own: OwnEntries, timeoutMs: number): Promise<void> {
    const { pause, backend } = this.#options;
    const late = new AbortController();
    try {
      await new Promise<void>((resolve, reject) => {
        this.#running = this.#run(own, resolve, reject);
        pause(timeoutMs, late.signal).then(() => {
          reject(connectionError(backend.product, timeoutMs, this.#reason));
        }, ignore);
      });
    } catch (error) {
      await this.close();
      throw error;
    } finally {
      late.abort();
    }
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#session?.abort(this.#closing.signal.reason);
    await this.#running;
  }

  async #run(
    own: OwnEntries,
    connected: () => void,
    refused: (error: FolkmootError) => void,
  ): Promise<void> {
    const { now, log, view, backend, pause, random } = this.#options;
    const { signal } = this.#closing;
    let isOpen = false;
    for (let failures = 0; !signal.aborted; failures += 1) {
      const startedAt = now();
      this.#reason = await this.#runSession(own, () => {
        if (isOpen) log.info({}, `connected to ${backend.product} again`);
        isOpen = true;
        view.current();
        connected();
      });
      if (signal.aborted) return;
      if (!isOpen && FolkmootError.is(this.#reason)) return refused(this.#reason);
      const reason = reasonOf(this.#reason);
      if (isOpen && !view.guard.freeze.isFrozen) {
        const text = `The connection to ${backend.product} is lost: ${reason}. What was last read is kept until it is back.`;
        view.lost(text);
      }
      // The reason may change while it is away, such as to a password that is refused.
      if (isOpen) log.warn({ reason }, `the connection to ${backend.product} is lost`);
      if (now() - startedAt >= steadyMs) failures = 0;
      // After a restart of the server, others keep our entries for one TTL only.
      const maxMs = Math.min(reconnectMsMax, backend.renewMs);
      const delayMs = backOffMs(failures + 1, { firstMs: reconnectMsMin, maxMs }, random);
      await pause(delayMs, signal).catch(ignore);
    }
  }

  /** Returns why the session ended. */
  async #runSession(own: OwnEntries, current: () => void): Promise<unknown> {
    const { backend, view } = this.#options;
    const session = new AbortController();
    const { signal } = session;
    // One for each request that is under way.
    setMaxListeners(0, signal);
    this.#session = session;
    try {
      await own.renew(signal);
      view.heard(this.#paceMs);
      const follow = async (): Promise<void> => {
        await own.flush();
        signal.throwIfAborted();
        await backend.follow(guarded(view, signal, current), signal);
      };
      const ended = Promise.race([this.#renew(own, signal), this.#audit(own, signal), follow()]);
      await abortable(ended, signal);
      return new Error('the server ended the connection');
    } catch (error) {
      return error;
    } finally {
      this.#session = undefined;
      session.abort();
    }
  }

  /** Renewals also show whether the server stands still, which ends the shortest leases first. */
  get #paceMs(): number {
    const { backend, view } = this.#options;
    return Math.min(backend.renewMs, Math.max(paceMsMin, view.shortestTtlMs / 3));
  }

  /** Keeps its pace however long the answers take, and waits for no write: the lease depends on it. */
  async #renew(own: OwnEntries, signal: AbortSignal): Promise<never> {
    const { view, pause } = this.#options;
    await pause(this.#paceMs, signal);
    for (;;) {
      const paceMs = this.#paceMs;
      const renewed = own.renew(signal).then(() => {
        view.heard(paceMs);
        void own.flush(); // It logs what fails.
      });
      await Promise.all([renewed, pause(paceMs, signal)]);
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

/** Passes nothing on once the session has ended: its answers are old then. */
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
    current: unless(current),
  };
}

function ignore(): void {
  // The wait was ended early, on purpose.
}
