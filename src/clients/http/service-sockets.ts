/** Connections to services, for the agents of `node:http` and `node:https`. */

import { Agent } from 'node:http';
import type { ClientRequest, ClientRequestArgs } from 'node:http';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

import { addressOf } from '../address-of.ts';
import type { Chooser, FailedAttempt } from '../chooser.ts';
import { clientOptions, resolveClientOptions } from '../client-options.ts';
import type { ClientOptions, ResolvedClientOptions, ServiceReader } from '../client-options.ts';
import { Departures } from '../departures.ts';
import { Router } from '../router.ts';
import { unreachableError } from '../silence-watch.ts';
import { FolkmootError } from '../../model/error.ts';
import { refuseMistyped } from '../../model/known-options.ts';
import { optionError } from '../../model/option-error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { ChosenOptions } from './chosen-instance.ts';
import { isFull } from './connection-slot.ts';
import { Connection } from './connection.ts';
import { judgeRequest } from './judge-request.ts';
import { limitRequest } from './limit-request.ts';
import { observeRequest } from './observe-request.ts';
import { resend, resendableHead } from './resend.ts';

/** Maximum number of connections that one agent may be establishing at a time. Further requests fail. */
const connectingMax = 4_096;

export interface ServiceSocketOptions extends ClientOptions {
  /** The key for rendezvous hashing. All requests of the agent use the same key. */
  readonly rendezvousKey?: string;
}

type Open = (instance: ServiceInstance) => Duplex | null | undefined;

/** Node's agent prototype, cast to include `addRequest`. Node's type declarations omit that method. */
const nodeAgent = Agent.prototype as Agent & {
  addRequest(request: ClientRequest, options: ClientRequestArgs): void;
};

/** Establishes connections to instances, keeps track of them, and closes those whose instance has disappeared. */
export class ServiceSockets {
  readonly #agent: Agent;
  readonly #options: ResolvedClientOptions;
  readonly #key: string | undefined;
  readonly #router: Router;
  readonly #departures: Departures<Connection>;
  readonly #connections = new Map<Duplex, Connection>();
  readonly #closed = new AbortController();
  /** The number of requests that wait for an instance or for a new connection. */
  #connecting = 0;

  constructor(agent: Agent, registry: ServiceReader, options: ServiceSocketOptions) {
    refuseMistyped(options, [...clientOptions, 'rendezvousKey']);
    if ('hedging' in options) {
      throw optionError(
        'hedging',
        options.hedging,
        'Give it to hedgedGet: an agent does not hedge requests.',
      );
    }
    const { rendezvousKey } = options;
    if (rendezvousKey !== undefined && typeof rendezvousKey !== 'string') {
      throw optionError(
        'rendezvousKey',
        rendezvousKey,
        'Give a string: the key to map to an instance.',
      );
    }
    this.#agent = agent;
    this.#options = resolveClientOptions(options);
    this.#key = rendezvousKey;
    this.#router = new Router(registry, this.#options);
    this.#departures = new Departures(registry, (connection) => connection.retire());
  }

  /** Returns the object that picks instances for a host name, or `undefined` if the name is not a service. */
  chooserOf(host: string | null | undefined): Chooser | undefined {
    return typeof host === 'string' ? this.#router.chooserOf(host) : undefined;
  }

  /** Chooses the instance for a request, and passes the request on to Node's agent. */
  addRequest(request: ClientRequest, options: ChosenOptions): void {
    const chooser = this.chooserOf(options.host);
    if (chooser === undefined) {
      nodeAgent.addRequest.call(this.#agent, request, options);
      return;
    }
    const given = options.folkmootInstance;
    // Modify the caller's options temporarily, because a copy would cost more. The field is restored below. The change
    // is safe, because Node's agent makes its own copy synchronously.
    options.folkmootInstance = given ?? this.#idleIfFull(chooser) ?? chooser.first(this.#key);
    this.#follow(request, chooser);
    observeRequest(request, chooser.target, () =>
      nodeAgent.addRequest.call(this.#agent, request, options),
    );
    options.folkmootInstance = given;
  }

  /** Chooses an instance that is not in `asked`. Each choice after the first counts against the retry budget. */
  chooseBeside(host: string, asked: readonly ServiceInstance[]): ServiceInstance | undefined {
    const chooser = this.chooserOf(host);
    return asked.length === 0 ? chooser?.first(this.#key) : chooser?.beside(asked, this.#key);
  }

  /**
   * Connects to the chosen instance, and tries other instances if that fails. Rejects with `ERR_NO_INSTANCE` if no
   * instance accepts, and with `ERR_OVERLOAD` if too many connections are being established.
   */
  connect(chooser: Chooser, options: ChosenOptions, open: Open): Promise<Duplex> {
    this.#connecting += 1;
    return this.#connectToAny(chooser, options.folkmootInstance, open).finally(() => {
      this.#connecting -= 1;
    });
  }

  /** Called when a request is over. Returns whether its connection may be kept for the next request. */
  release(socket: Duplex): boolean {
    const connection = this.#connections.get(socket);
    if (connection === undefined) return true;
    this.#router.silences.delete(connection);
    connection.receivedBefore = connection.received;
    connection.isIdle = connection.isReusable;
    return connection.isReusable;
  }

  /** Called when an idle connection is used again. */
  reuse(socket: Duplex): void {
    const connection = this.#connections.get(socket);
    if (connection === undefined) return;
    connection.isIdle = false;
    this.#router.silences.add(connection);
  }

  /** Stops watching the registry. Cancels all waits for an instance and all connection attempts. */
  close(): void {
    const message = 'The agent is destroyed. Make a new one.';
    const reason = new FolkmootError('ERR_STATE', message, { state: 'destroyed' });
    this.#closed.abort(reason);
    for (const connection of this.#connections.values()) {
      if (connection.isConnecting) connection.socket.destroy(reason);
    }
    this.#departures.close();
    this.#router.silences.close();
  }

  /** Applies the deadline, and reports the request to the retry budget and to outlier detection. */
  #follow(request: ClientRequest, { target, budget, standing }: Chooser): void {
    limitRequest(request, target.host);
    if (budget !== undefined) {
      budget.begin();
      request.on('close', () => budget.end());
    }
    if (this.#options.outlierDetection === undefined) return;
    judgeRequest(request, (socket) => {
      const instance = this.#connections.get(socket)?.instance;
      return instance && standing.begin(instance);
    });
  }

  /** If the agent is at its connection limit, returns an instance that has an idle connection. */
  #idleIfFull(chooser: Chooser): ServiceInstance | undefined {
    if (!isFull(this.#agent)) return undefined;
    for (const { isIdle, instance, chooser: owner } of this.#connections.values()) {
      if (isIdle && owner === chooser && !this.#isAvoided(instance)) return instance;
    }
    return undefined;
  }

  #isAvoided(instance: ServiceInstance): boolean {
    return this.#router.ejections.has(instance) || this.#router.silences.isAvoided(instance);
  }

  async #connectToAny(
    chooser: Chooser,
    chosen: ServiceInstance | undefined,
    open: Open,
  ): Promise<Duplex> {
    if (this.#connecting > connectingMax) {
      const message = `${connectingMax} connections are already being established. Send fewer requests, or reuse connections (keepAlive).`;
      throw new FolkmootError('ERR_OVERLOAD', message, {
        limit: 'connectingMax',
        max: connectingMax,
      });
    }
    // Confirm that the chosen instance is still usable, because the request may have waited in a queue.
    let instance =
      chosen !== undefined && !this.#isAvoided(chosen) ? chosen : chooser.first(this.#key);
    if (instance === undefined) {
      await chooser.wait(this.#closed.signal);
      instance = chooser.first(this.#key);
    }
    const failures: FailedAttempt[] = [];
    while (instance !== undefined) {
      const tried = instance;
      let other: ServiceInstance | undefined;
      try {
        const connection = this.#open(chooser, tried, open);
        // Node's agent pools this connection under the address of `chosen`. After a failover, the connection leads to a
        // different instance, so the agent must not reuse the connection.
        connection.isReusable = chosen !== undefined && addressOf(chosen) === addressOf(tried);
        connection.move = () => {
          other ??= chooser.instead(tried, failures, this.#key);
          if (other !== undefined) connection.lost(unreachableError(tried));
        };
        await connection.established(this.#options.connectTimeoutMs);
        connection.move = () => this.#resend(connection, open);
        this.#router.ejections.delete(tried);
        this.#departures.add(connection);
        return connection.socket;
      } catch (error) {
        this.#closed.signal.throwIfAborted();
        if (other === undefined) this.#router.ejections.add(tried);
        chooser.standing.begin(tried)?.end('failure');
        failures.push({
          instance: tried,
          failure: other === undefined ? 'refused' : 'broken',
          error,
        });
        instance = other ?? chooser.retry(failures, this.#key);
      }
    }
    throw chooser.noInstance(failures);
  }

  /** Resends a read-only request to a second instance, unless the first instance has begun to respond. */
  #resend(connection: Connection, open: Open): void {
    const { socket, chooser, instance, received, receivedBefore } = connection;
    if (!(socket instanceof Socket) || received !== receivedBefore) return;
    const head = resendableHead(socket);
    const other = head === undefined ? undefined : chooser.instead(instance, [], this.#key);
    if (head === undefined || other === undefined) return;
    // Prevent a second resend. The value -1 never equals `received`, so the next call of this method returns early.
    // `release` resets `receivedBefore` after the request.
    connection.receivedBefore = -1;
    try {
      const spare = this.#open(chooser, other, open);
      resend(socket, spare.socket, head, () => this.#router.silences.delete(connection));
    } catch {
      // The second connection could not be opened, so the request keeps waiting for the original instance.
    }
  }

  #open(chooser: Chooser, instance: ServiceInstance, open: Open): Connection {
    this.#closed.signal.throwIfAborted();
    const socket = open(instance);
    if (socket === null || socket === undefined) throw new Error('The agent made no connection.');
    const connection = new Connection(socket, instance, chooser);
    this.#connections.set(socket, connection);
    this.#router.silences.add(connection);
    const forget = (): void => {
      this.#connections.delete(socket);
      this.#router.silences.delete(connection);
      this.#departures.delete(connection);
    };
    socket.once('close', forget);
    // Stop watching the socket after an upgrade, for example to WebSocket.
    // The user owns an upgraded socket, and long silences on it are normal.
    socket.once('agentRemove', forget);
    return connection;
  }
}
