/** Manages the lifecycle of a server's service, from its registration to the shutdown of the server. */

import { Deferred } from '../model/deferred.ts';
import { errorCode } from '../model/error-message.ts';
import { FolkmootError } from '../model/error.ts';
import type { ServiceMode } from '../model/service.ts';
import { abortable } from '../node/abort.ts';
import type { StopOptions } from '../node/api.ts';
import type { NodeLogger } from '../node/logger.ts';
import { stopTimeoutOf } from '../node/stopping.ts';
import type { Registration, Served } from '../registry/api.ts';
import type { Lifetime, RunningServer, ServingStatus } from './lifetime.ts';
import type { ServeOptions } from './serve-options.ts';
import type { Traffic } from './traffic.ts';

/** Maximum time to wait for clients to stop sending requests, if `drainGraceMs` is not set. */
const graceMsMax = 1_000;

/** The inputs of a `ServedService`. They come from `registry.serve` or from the Fastify plugin. */
export interface ServedParts {
  readonly service: string;
  readonly options: Pick<ServeOptions, 'drainGraceMs' | 'handOver'>;
  readonly lifetimes: readonly Lifetime[];
  readonly traffic: Traffic;
  readonly log: Pick<NodeLogger, 'warn'>;
  register(): Promise<Registration>;
  /** Closes the server after its last request, or at the deadline. */
  close(deadline: AbortSignal): Promise<void>;
}

export class ServedService implements Served, RunningServer {
  readonly #registered = new Deferred<Registration>();
  readonly registered = this.#registered.promise;
  readonly #parts: ServedParts;
  readonly #removals: readonly (() => void)[];
  readonly #closing = new AbortController();
  /** Aborted when the stop times out. If several callers stop the service, the earliest deadline applies. */
  readonly #deadline = new AbortController();
  #registration: Registration | undefined;
  #registering: Promise<void> | undefined;
  #draining: Promise<void> | undefined;
  #stopping: Promise<void> | undefined;
  #isDraining = false;

  constructor(parts: ServedParts) {
    this.#parts = parts;
    this.#removals = parts.lifetimes.map((lifetime) => lifetime.addServer(this));
    parts.traffic.services.add(this);
  }

  get registration(): Registration | undefined {
    return this.#registration;
  }

  get signal(): AbortSignal {
    return this.#closing.signal;
  }

  get isDraining(): boolean {
    return this.#isDraining;
  }

  get mode(): ServiceMode {
    return this.#isDraining ? 'draining' : (this.#registration?.instance?.mode ?? 'serving');
  }

  get status(): ServingStatus {
    const { mode } = this;
    if (mode !== 'serving') return mode === 'draining' ? 'stopping' : mode;
    if (this.#registration === undefined) return 'starting';
    return (this.#registration.instance?.status ?? 'critical') === 'critical'
      ? 'critical'
      : 'ready';
  }

  /** Registers the server. The server must already be listening. */
  register(): Promise<void> {
    if (this.#isDraining) return Promise.resolve();
    this.#registering ??= this.#register();
    return this.#registering;
  }

  /**
   * Drains the service, and waits until clients have stopped sending requests. With `isPatient`, always waits for the
   * whole default grace period, even if no requests arrive. Never rejects.
   */
  drain({ isPatient = false } = {}): Promise<void> {
    this.#draining ??= this.#drain(isPatient);
    return this.#draining;
  }

  /** Deregisters the service. An error is logged instead of thrown. */
  async deregister(): Promise<void> {
    await this.#quietly('deregister', () => this.#registration?.deregister());
    this.forget();
  }

  /** Detaches the service from its registry and its server. */
  forget(): void {
    for (const remove of this.#removals) remove();
    this.#parts.traffic.services.delete(this);
  }

  async stop(options: StopOptions = {}): Promise<void> {
    const timer = setTimeout(() => this.#deadline.abort(), stopTimeoutOf(options));
    await this.stopBy(undefined);
    clearTimeout(timer);
  }

  stopBy(deadline: AbortSignal | undefined): Promise<void> {
    deadline?.addEventListener('abort', () => this.#deadline.abort(deadline.reason));
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #register(): Promise<void> {
    try {
      this.#registration = await this.#parts.register();
      this.#registered.resolve(this.#registration);
    } catch (error) {
      this.#registered.reject(error);
      throw error;
    }
  }

  async #stop(): Promise<void> {
    const { signal } = this.#deadline;
    await this.drain();
    await this.#quietly('close', () => this.#parts.close(signal));
    const deregistering = this.deregister();
    // A backend such as Consul may be unreachable, so stop waiting for it at the deadline.
    await abortable(deregistering, signal).catch(() => undefined);
  }

  async #drain(isPatient: boolean): Promise<void> {
    const { traffic, options } = this.#parts;
    const { signal } = this.#deadline;
    const message = 'The server was closed before it was registered.';
    this.#registered.reject(new FolkmootError('ERR_STATE', message, { state: 'closed' }));
    this.#isDraining = true;
    traffic.draining();
    const graceMs = options.drainGraceMs ?? (isPatient ? undefined : 0);
    await this.#quietly('drain', () => abortable(this.#announce(graceMs), signal));
    if (options.drainGraceMs === undefined && !isPatient) await traffic.quiet(graceMsMax, signal);
    const handOver = async (): Promise<unknown> => options.handOver?.(signal);
    if (!signal.aborted) await this.#quietly('hand-over', () => abortable(handOver(), signal));
    this.#closing.abort();
  }

  async #announce(graceMs: number | undefined): Promise<void> {
    // Wait for a pending registration. Otherwise the service could be registered after the drain.
    await this.#registering?.catch(() => undefined);
    const { signal } = this.#deadline;
    await this.#registration?.drain({ ...(graceMs !== undefined && { graceMs }), signal });
  }

  /**
   * Runs one step of the shutdown. Errors are logged instead of thrown, because the server must close in any case.
   * `ERR_STATE` is ignored, because it only means that the registry is already closed.
   */
  async #quietly(what: string, step: () => Promise<unknown> | undefined): Promise<void> {
    try {
      await step();
    } catch (error) {
      if (errorCode(error) === 'ERR_STATE') return;
      this.#parts.log.warn({ err: error, service: this.#parts.service }, `${what} failed`);
    }
  }
}
