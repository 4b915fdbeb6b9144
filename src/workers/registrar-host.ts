/**
 * Runs the registrar in the engine's thread. The registrar manages the local services and their health checks. This
 * module passes the main thread's requests to the registrar, and the registrar's service records to the engine. The
 * registrar is loaded on first use, because a node without services does not need it.
 */

import { isMainThread } from 'node:worker_threads';

import { inNextTurn } from '../system/tasks/next-turn.ts';
import { failure } from '../checks/registrar-protocol.ts';
import type {
  CheckRunResult,
  RegistrarReply,
  RegistrarRequest,
} from '../checks/registrar-protocol.ts';
import type { Registrar, RegistrarOptions } from '../checks/registrar.ts';
import type { Command } from '../core/input.ts';
import type { CommandResult, Note } from '../core/output.ts';
import { errorMessage } from '../utils/error-message.ts';
import { FolkmootError } from '../model/error.ts';
import type { RegistryOutbox } from './channel/registry-outbox.ts';
import { within } from '../system/time/within.ts';

export interface RegistrarHostOptions {
  /** Passes a command to the engine. The result is later passed to {@link RegistrarHost.answered}. */
  command(id: number, command: Command): void;
  readonly outbox: Pick<RegistryOutbox, 'checkDue' | 'expired' | 'replied'>;
  note(this: void, note: Note): void;
  now(this: void): number;
  /** Creates the registrar; tests pass their own factory. */
  readonly create?: CreateRegistrar | undefined;
}

/** The methods of the registrar that `RegistrarHost` calls. */
export type DrivenRegistrar = Pick<Registrar, 'request' | 'ran' | 'outputs' | 'close'>;

export type CreateRegistrar = (options: RegistrarOptions) => Promise<DrivenRegistrar>;

/** Timeout for stopping all health checks. Must exceed the 1 s that a check script gets to exit after SIGTERM. */
export const registrarCloseTimeoutMs = 1_500;

const closed = failure('ERR_STATE', 'the thread of this node is being closed', { state: 'closed' });

export class RegistrarHost {
  readonly #options: RegistrarHostOptions;
  /** The registrar's pending `put-services` commands, by command id. */
  readonly #puts = new Map<number, (result: CommandResult) => void>();
  /** The id of the registrar's latest command. These ids are negative, because the main thread uses positive ids. */
  #lastPut = -1;
  #loading: Promise<DrivenRegistrar> | undefined;
  #registrar: DrivenRegistrar | undefined;
  #isClosed = false;

  constructor(options: RegistrarHostOptions) {
    this.#options = options;
  }

  /** Handles a request from the main thread. Requests run in order of arrival, and replies are queued in the outbox. */
  request(id: number, request: RegistrarRequest): void {
    void this.#request(id, request); // Never rejects.
  }

  ran(result: CheckRunResult): void {
    this.#registrar?.ran(result);
  }

  /** The encoded output of a service instance's health checks, or `null` if there is no such instance. */
  outputs(id: string): Uint8Array | null {
    return this.#registrar?.outputs(id) ?? null;
  }

  /** Receives the result of a command. Returns `true` if the command came from the registrar. */
  answered(id: number, result: CommandResult): boolean {
    const resolve = this.#puts.get(id);
    this.#puts.delete(id);
    resolve?.(result);
    return resolve !== undefined;
  }

  /** Stops all health checks. Idempotent; never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const id of this.#puts.keys()) this.answered(id, closed);
    // If the registrar has failed to load, each request has already been answered with that error.
    const registrar = await this.#loading?.catch(() => undefined);
    if (registrar !== undefined) await within(registrarCloseTimeoutMs, registrar.close());
  }

  async #request(id: number, request: RegistrarRequest): Promise<void> {
    let reply: RegistrarReply;
    try {
      const registrar = await (this.#loading ??= this.#load());
      reply = this.#isClosed ? closed : await registrar.request(request);
    } catch (error) {
      // Forget a failure to load, so that the next request tries again.
      if (this.#registrar === undefined) this.#loading = undefined;
      reply = FolkmootError.is(error)
        ? { ok: false, error: error.toRecord() }
        : failure('ERR_WORKER', `the registrar failed: ${errorMessage(error)}`, {});
    }
    if (!this.#isClosed) this.#options.outbox.replied(id, reply);
  }

  async #load(): Promise<DrivenRegistrar> {
    const { outbox, note, now, create = createRegistrar } = this.#options;
    this.#registrar = await create({
      put: (services, awaitSpread) => this.#run({ kind: 'put-services', services, awaitSpread }),
      runCheck: (run) => outbox.checkDue(run),
      expired: (expiry) => outbox.expired(expiry),
      note,
      now,
    });
    return this.#registrar;
  }

  #run(command: Command): Promise<CommandResult> {
    if (this.#isClosed) return Promise.resolve(closed);
    this.#lastPut -= 1;
    const id = this.#lastPut;
    // Call the engine from `setImmediate`, so that an error in the engine crashes the thread. Without `setImmediate`,
    // the error would just reject this promise.
    inNextTurn(() => {
      if (!this.#isClosed) this.#options.command(id, command);
    });
    return new Promise((resolve) => this.#puts.set(id, resolve));
  }
}

async function createRegistrar(options: RegistrarOptions): Promise<DrivenRegistrar> {
  const { Registrar: Loaded } = await import('../checks/registrar.ts');
  return new Loaded({ ...options, isInThread: !isMainThread });
}
