/** The RPC connection of an observer. The observer polls one member, and switches to another after a failure. */

import { setTimeout as pause } from 'node:timers/promises';
import { BehaviorSubject } from 'rxjs';

import { backOffMs } from '../utils/back-off.ts';
import { reasonOf } from '../model/checks/check-result.ts';
import { FolkmootError } from '../model/error.ts';
import { RpcClient } from '../ports/rpc/client/rpc-client.ts';
import type { ResolvedRpcOptions } from '../ports/rpc/client/rpc-options.ts';
import { reconnectBackOff } from '../ports/rpc/limits.ts';
import { isNotReady } from '../model/not-ready.ts';
import { decodeObservation } from '../ports/rpc/observation.ts';
import type { Observation, ObserverCursor } from '../ports/rpc/observation.ts';
import { rpcErrors } from '../ports/rpc/protocol.ts';
import type { ExtensionName } from '../ports/rpc/server/extensions.ts';
import { processNow } from '../system/time/process-now.ts';
import type { ResolvedObserverOptions } from './observer-options.ts';

/** Maximum time that a new observer waits for a member that is not ready yet. */
const openMsMax = 60_000;

/** How long the observer pauses after a member that is alone has answered. */
const aloneRetryMs = 500;

/** Applies a response. Returns `alone` if the member has restarted, and can speak only for itself so far. */
type Apply = (observation: Observation) => 'complete' | 'alone';

export class ObserverLink {
  /** The name of the member that the observer reads from; `undefined` while no member answers. */
  readonly source = new BehaviorSubject<string | undefined>(undefined);
  readonly #options: ResolvedObserverOptions;
  readonly #apply: Apply;
  readonly #closing = new AbortController();
  #portIndex = 0;
  #client: RpcClient | undefined;
  #cursor: ObserverCursor | null = null;

  constructor(options: ResolvedObserverOptions, apply: Apply) {
    this.#options = options;
    this.#apply = apply;
  }

  /**
   * Resolves when the first full state has arrived. Rejects if the request fails at every address, or if no member
   * becomes ready within {@link openMsMax}.
   */
  async open(): Promise<void> {
    const { length } = this.#options.ports;
    const deadline = processNow() + openMsMax;
    for (let failures = 0; this.source.value === undefined;) {
      try {
        await this.#poll();
      } catch (error) {
        await this.#turnToNext();
        // Retry without a delay. This is not a busy loop: a member that is still starting waits for a while before it
        // answers "not ready".
        failures = isNotReady(error) ? 0 : failures + 1;
        const isOver = failures === 0 ? processNow() >= deadline : failures === length;
        if (isOver) throw explained(error);
      }
    }
    void this.#follow(); // Never rejects.
  }

  /** Sends a request on a new connection, because the main connection is busy waiting for changes. */
  async ask(command: ExtensionName, body: unknown): Promise<unknown> {
    const client = new RpcClient(this.#port);
    try {
      return await client.ask(command, body);
    } finally {
      await client.close();
    }
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.source.complete();
    await this.#client?.close();
  }

  get #port(): ResolvedRpcOptions {
    return this.#options.ports[this.#portIndex] as ResolvedRpcOptions; // `ports` is never empty.
  }

  async #follow(): Promise<void> {
    const { signal } = this.#closing;
    for (let failures = 0; !signal.aborted;) {
      try {
        await this.#poll();
        failures = 0;
      } catch (error) {
        if (signal.aborted) return;
        this.#lost(error);
        await this.#turnToNext();
        // Add jitter, so that the observers of a lost member do not all connect to the next member at once.
        const delayMs = backOffMs((failures += 1), reconnectBackOff, Math.random);
        await pause(delayMs, undefined, { signal }).catch(() => undefined);
      }
    }
  }

  async #poll(): Promise<void> {
    this.#client ??= new RpcClient(this.#port);
    const observation = decodeObservation(await this.#client.ask('folkmoot-observe', this.#cursor));
    const { cursor, member, hasRegistry } = observation;
    this.#cursor = cursor;
    if (this.#apply(observation) === 'alone') {
      // Another address may know the cluster. If not, the next full state keeps this member's own services current.
      this.#lost(new Error('it has restarted, and is alone'));
      await this.#turnToNext();
      await pause(aloneRetryMs, undefined, { signal: this.#closing.signal });
      return;
    }
    if (this.source.value === member) return;
    if (!hasRegistry) {
      this.#options.log.warn(
        { member },
        'the observed member has no registry, so no service is known: start it with -registry, or createRegistry',
      );
    }
    this.source.next(member);
  }

  #lost(error: unknown): void {
    const member = this.source.value;
    if (member === undefined) return;
    this.#options.log.warn(
      { member, reason: reasonOf(error) },
      'the observed member is lost; the last known state is kept until a member answers',
    );
    this.source.next(undefined);
  }

  async #turnToNext(): Promise<void> {
    await this.#client?.close();
    this.#client = undefined;
    this.#cursor = null;
    this.#portIndex = (this.#portIndex + 1) % this.#options.ports.length;
  }
}

function explained(error: unknown): unknown {
  if (!FolkmootError.is(error) || error.details['error'] !== rpcErrors.unsupportedCommand)
    return error;
  const message =
    'This agent serves no observers: it is a Serf agent, or an older Folkmoot agent. Give the address of another member.';
  return new FolkmootError('ERR_RPC', message, error.details, { cause: error });
}
