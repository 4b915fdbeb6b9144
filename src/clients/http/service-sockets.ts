/** Connections to services, for the agents of `node:http` and `node:https`. */

import type { ClientRequest } from 'node:http';
import { Socket } from 'node:net';
import { Duplex } from 'node:stream';

import { Chooser } from '../chooser.ts';
import type { FailedAttempt } from '../chooser.ts';
import { clientOptions, resolveClientOptions } from '../client-options.ts';
import type { ClientOptions, ResolvedClientOptions, ServiceReader } from '../client-options.ts';
import { Departures } from '../departures.ts';
import { addressOf } from '../ejections.ts';
import { RetryBudget } from '../retry-budget.ts';
import { parseServiceHost } from '../service-host.ts';
import type { ServiceHost } from '../service-host.ts';
import { SilenceWatch } from '../silence-watch.ts';
import type { UnderWay } from '../silence-watch.ts';
import { FolkmootError } from '../../model/error.ts';
import { refuseMistyped } from '../../model/known-options.ts';
import { optionError } from '../../model/option-error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { judgeRequest } from './judge-request.ts';
import { limitRequest } from './limit-request.ts';

/** Maximum number of connections that one agent establishes at one time; further requests fail. */
const connectingMax = 4_096;

export interface ServiceSocketOptions extends ClientOptions {
  /** The key for rendezvous hashing. All requests of an agent share it. */
  readonly rendezvousKey?: string;
}

/** Starts a connection to an instance. */
export type Open = (instance: ServiceInstance) => Duplex | null | undefined;

/** The request for which a connection is made. */
interface Asked {
  readonly target: ServiceHost;
  /** The instance that {@link ServiceSockets.choose} returned, if any. */
  readonly chosen: ServiceInstance | undefined;
}

/** An established connection, and the instance to which it leads. */
class Connection implements UnderWay {
  readonly instance: ServiceInstance;
  readonly address: string;
  /** The name in the URL. */
  readonly host: string;
  /** Whether it leads to the chosen instance, under whose name the agent would keep it. */
  readonly isAsChosen: boolean;
  readonly #socket: Duplex;

  constructor(socket: Duplex, instance: ServiceInstance, { target, chosen }: Asked) {
    this.instance = instance;
    this.address = addressOf(instance);
    this.host = target.host;
    this.isAsChosen = chosen !== undefined && addressOf(chosen) === this.address;
    this.#socket = socket;
  }

  /** The number of bytes that were received, and of those that were sent. */
  get signs(): number {
    if (!(this.#socket instanceof Socket)) return 0;
    const { bytesRead, bytesWritten, writableLength } = this.#socket;
    return bytesRead + bytesWritten - writableLength;
  }

  lost(error: FolkmootError): void {
    this.#socket.destroy(error);
  }
}

/** Establishes connections to instances, keeps track of them, and closes those whose instance has disappeared. */
export class ServiceSockets {
  readonly #options: ResolvedClientOptions;
  readonly #key: string | undefined;
  readonly #chooser: Chooser;
  readonly #departures: Departures;
  readonly #silences: SilenceWatch;
  readonly #budget: RetryBudget;
  readonly #connections = new Map<Duplex, Connection>();
  /** Connections that are kept for a later request. */
  readonly #idle = new Set<Duplex>();
  /** Connections that must not be reused. */
  readonly #gone = new WeakSet<Duplex>();
  readonly #closed = new AbortController();
  readonly #connecting = new Set<Duplex>();
  #asked = 0;

  constructor(registry: ServiceReader, options: ServiceSocketOptions) {
    refuseMistyped(options, [...clientOptions, 'rendezvousKey']);
    if ('hedging' in options) {
      throw optionError(
        'hedging',
        options.hedging,
        'Give it to hedgedGet: an agent cannot send a request twice.',
      );
    }
    this.#options = resolveClientOptions(options);
    const { rendezvousKey } = options;
    if (rendezvousKey !== undefined && typeof rendezvousKey !== 'string') {
      throw optionError(
        'rendezvousKey',
        rendezvousKey,
        'Give a text: the key to map to an instance.',
      );
    }
    this.#key = rendezvousKey;
    const now = (): number => performance.now();
    this.#chooser = new Chooser(registry, this.#options, now);
    this.#silences = new SilenceWatch(registry, this.#options.silenceMs, now);
    this.#budget = new RetryBudget(this.#options.retryBudget, now);
    this.#departures = new Departures(registry, (service, addresses) => {
      for (const [socket, { instance, address }] of this.#connections) {
        if (instance.service === service && !addresses.has(address)) this.#retire(socket);
      }
    });
  }

  /** The service that a host name stands for, if any. */
  targetOf(host: string | null | undefined): ServiceHost | undefined {
    return typeof host === 'string' ? parseServiceHost(host, this.#options.suffix) : undefined;
  }

  /**
   * Chooses the instance for a request to `host`; `undefined` if that is no service, or has no instance.
   *
   * @param isFull Whether no further connection may be opened. An instance with an idle connection is then
   *   preferred.
   */
  choose(host: string | null | undefined, isFull: boolean): ServiceInstance | undefined {
    const target = this.targetOf(host);
    if (target === undefined) return undefined;
    const idle = isFull ? this.#idleFor(target) : undefined;
    return idle ?? this.#chooser.next(target, [], this.#key);
  }

  /** Chooses an instance that was not `asked` yet. All but the first count against the retry budget. */
  chooseBeside(host: string, asked: readonly ServiceInstance[]): ServiceInstance | undefined {
    const target = this.targetOf(host);
    if (target === undefined) return undefined;
    const instance = this.#chooser.beside(target, asked, this.#key);
    if (instance === undefined || asked.length === 0) return instance;
    return this.#budget.retry(target.host) ? instance : undefined;
  }

  /** Called for each request to `host`: applies the deadline, counts for the retry budget, and compares instances. */
  follow(request: ClientRequest, host: string | null | undefined): void {
    const target = this.targetOf(host);
    if (target === undefined) return;
    limitRequest(request, target.host);
    const { retryBudget, outlierDetection } = this.#options;
    if (retryBudget !== undefined) request.once('close', this.#budget.begin(target.host));
    if (outlierDetection === undefined) return;
    judgeRequest(request, (socket) => {
      const instance = this.#connections.get(socket)?.instance;
      return instance && this.#chooser.begin(target, instance);
    });
  }

  /**
   * Resolves to an established connection: to the chosen instance, or else to the first that accepts one.
   *
   * @throws FolkmootError `ERR_NO_INSTANCE` when there is no instance, or none could be connected to;
   *   `ERR_OVERLOAD` when too many connections are being made.
   */
  async connect(asked: Asked, open: Open): Promise<Duplex> {
    if (this.#asked >= connectingMax) {
      const message = `${connectingMax} connections are being made already. Ask less often, or keep connections (keepAlive).`;
      throw new FolkmootError('ERR_OVERLOAD', message, {
        limit: 'connectingMax',
        max: connectingMax,
      });
    }
    this.#asked += 1;
    try {
      return await this.#connectToAny(asked, open);
    } finally {
      this.#asked -= 1;
    }
  }

  /** Called when a request is over. Returns whether its connection may be kept for the next one. */
  release(socket: Duplex): boolean {
    const connection = this.#connections.get(socket);
    if (connection !== undefined) this.#silences.delete(connection);
    if (this.#gone.has(socket)) return false;
    if (connection === undefined) return true;
    if (connection.isAsChosen) this.#idle.add(socket);
    return connection.isAsChosen;
  }

  /** Called when a kept connection is used again. */
  reuse(socket: Duplex): void {
    this.#idle.delete(socket);
    const connection = this.#connections.get(socket);
    if (connection !== undefined) this.#silences.add(connection);
  }

  /** Stops following the registry, waiting for it, and connecting. */
  close(): void {
    const message = 'The agent is destroyed. Make a new one.';
    const reason = new FolkmootError('ERR_STATE', message, { state: 'destroyed' });
    this.#closed.abort(reason);
    for (const socket of this.#connecting) socket.destroy(reason);
    this.#departures.close();
    this.#silences.close();
  }

  #idleFor({ host }: ServiceHost): ServiceInstance | undefined {
    for (const socket of this.#idle) {
      const connection = this.#connections.get(socket);
      if (connection?.host === host) return connection.instance;
    }
    return undefined;
  }

  async #connectToAny(asked: Asked, open: Open): Promise<Duplex> {
    const { target, chosen } = asked;
    // The request may have waited for a free connection since its instance was chosen.
    const isStillGood = chosen !== undefined && !this.#chooser.isEjected(chosen);
    let instance = isStillGood ? chosen : this.#chooser.next(target, [], this.#key);
    if (instance === undefined) {
      await this.#chooser.wait(target, this.#closed.signal);
      instance = this.#chooser.next(target, [], this.#key);
    }
    const attempts: FailedAttempt[] = [];
    while (instance !== undefined) {
      const result = await this.#connectTo(instance, asked, open);
      if (result instanceof Duplex) return result;
      attempts.push(result);
      const next = this.#chooser.next(target, attempts, this.#key);
      instance = next !== undefined && this.#budget.retry(target.host) ? next : undefined;
    }
    throw this.#chooser.noInstance(target, attempts);
  }

  async #connectTo(
    instance: ServiceInstance,
    asked: Asked,
    open: Open,
  ): Promise<Duplex | FailedAttempt> {
    try {
      const socket = await this.#standing(open(instance));
      this.#chooser.answered(instance);
      this.#track(new Connection(socket, instance, asked), socket);
      return socket;
    } catch (error) {
      this.#closed.signal.throwIfAborted();
      this.#chooser.refused(instance);
      this.#chooser.begin(asked.target, instance)?.end('failure');
      return { instance, failure: 'refused', error };
    }
  }

  async #standing(socket: Duplex | null | undefined): Promise<Duplex> {
    this.#closed.signal.throwIfAborted();
    if (socket === null || socket === undefined) throw new Error('The agent made no connection.');
    this.#connecting.add(socket);
    try {
      return await standing(socket, this.#options.connectTimeoutMs);
    } finally {
      this.#connecting.delete(socket);
    }
  }

  #track(connection: Connection, socket: Duplex): void {
    const { service } = connection.instance;
    this.#departures.follow(service);
    this.#connections.set(socket, connection);
    this.#silences.add(connection);
    const forget = (): void => {
      this.#idle.delete(socket);
      this.#silences.delete(connection);
      this.#connections.delete(socket);
      const isLast = [...this.#connections.values()].every(
        (one) => one.instance.service !== service,
      );
      if (isLast) this.#departures.forget(service);
    };
    socket.once('close', forget);
    // After an upgrade, the connection belongs to the user, and may be silent for any length of time.
    socket.once('agentRemove', forget);
  }

  /** Closes a connection: at once if it is idle, else when its request is over. */
  #retire(socket: Duplex): void {
    this.#gone.add(socket);
    if (this.#idle.has(socket)) socket.destroy();
  }
}

/** Resolves when the connection is established, including TLS. */
function standing(socket: Duplex, timeoutMs: number): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const event = isTls(socket) ? 'secureConnect' : 'connect';
    const timer = setTimeout(() => {
      socket.destroy(new Error(`No connection within ${timeoutMs} ms.`));
    }, timeoutMs);
    // This listener remains: nothing else listens for errors until a request gets the socket.
    socket.on('error', (error) => {
      clearTimeout(timer);
      reject(error);
    });
    socket.once(event, () => {
      clearTimeout(timer);
      resolve(socket);
    });
  });
}

function isTls(socket: Duplex): socket is Socket {
  return 'encrypted' in socket && socket.encrypted === true;
}
