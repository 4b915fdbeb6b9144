/** The server of Serf's RPC port. It accepts clients, limits their number, and keeps statistics. */

import { createServer, isIP } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';

import { lackFor } from '../../../system/processes/descriptors.ts';
import { listen as listenAs, onBothVersions } from '../../../system/network/listen.ts';
import { formatAddress, isLoopback } from '../../../model/addresses/address.ts';
import type { Address } from '../../../model/addresses/address.ts';
import { FolkmootError } from '../../../model/error.ts';
import type { RpcBackend } from '../backend.ts';
import { rpcLimits } from '../limits.ts';
import { ClientConnection } from './connection.ts';
import { EventCache } from './event-cache.ts';
import type { RpcExtensions } from './extensions.ts';
import { BufferBudget } from './buffer-budget.ts';
import { MembersCache } from './members-cache.ts';
import { StatsCache } from './stats-cache.ts';

/** Where an `RpcServer` listens, and whom it admits. */
export interface RpcServerOptions {
  /** The address to listen on. Port 0 selects any free port. Serf's default is 127.0.0.1:7373. */
  readonly listen: Address;
  /** The key that clients have to present. If it is empty, no key is needed. */
  readonly authKey?: string;
  /**
   * Whether the server may run without `authKey` on an address that other machines can reach. Default false.
   * Without a key, any client can make the node leave. Any client can also list and change the node's encryption keys.
   */
  readonly allowUnauthenticated?: boolean;
  /** Maximum number of connected clients. Default `rpcLimits.connectionsMax`. */
  readonly connectionsMax?: number;
  /** Maximum total size of the input and output buffers of all connections. Default `rpcLimits.heldBytesMax`. */
  readonly heldBytesMax?: number;
  /** Additional commands that are not in Serf's protocol, keyed by command name. */
  readonly extensions?: RpcExtensions;
  /**
   * Rewrites a command's error message before it is sent. The agent uses this hook to replace the names of library
   * options with the keys of its configuration file.
   */
  readonly reword?: (error: string) => string;
}

/** The statistics of an RPC server. `connections` and `heldBytes` are gauges. The other fields are counters. */
export interface RpcServerStats {
  readonly connections: number;
  readonly accepted: number;
  /** Number of connections closed right after `accept`, because of `connectionsMax` or too few file descriptors. */
  readonly overflowed: number;
  /**
   * Number of clients that the server disconnected. Such a client sent invalid data, authenticated too slowly, read too
   * slowly, or had the largest buffers when the server reached `heldBytesMax`.
   */
  readonly refused: number;
  /** Number of wrong auth keys received. */
  readonly wrongKeys: number;
  /** Number of commands that were refused: unknown commands, and commands sent before handshake or authentication. */
  readonly commandsRefused: number;
  /** Number of stream records that were dropped because a client was too slow. */
  readonly recordsDropped: number;
  /** Current total size of the input and output buffers of all connections. */
  readonly heldBytes: number;
  /** Number of connections that the system could not accept, mostly for lack of file descriptors. */
  readonly acceptsFailed: number;
}

/** Callbacks that report the activity of the RPC port, for logs and metrics. */
export interface RpcServerLog {
  accepted?(from: string): void;
  refused?(from: string, reason: string): void;
  /** Called for the handshake and every request after it, including those that are then refused. */
  requested?(from: string, command: string): void;
  /** Called for each wrong auth key. */
  wrongKey?(from: string): void;
  /** Called when the server drops a stream record because the client is too slow. Called only once per client. */
  dropped?(from: string): void;
  /** Called when the server closes a new connection, because of `connectionsMax` or too few file descriptors. */
  overflowed?(lacking: 'connections' | 'descriptors'): void;
  /** Called when the server fails to accept a connection. */
  failed?(error: Error): void;
}

/** A server for Serf's RPC protocol. To serve a node, use `serveRpc`. */
export class RpcServer implements AsyncDisposable {
  readonly #options: RpcServerOptions;
  readonly #backend: RpcBackend;
  readonly #log: RpcServerLog;
  readonly #cache: MembersCache;
  readonly #statsCache: StatsCache;
  readonly #server: Server;
  readonly #connections = new Set<ClientConnection>();
  readonly #events = new EventCache();
  readonly #budget: BufferBudget;
  readonly #stats = {
    accepted: 0,
    overflowed: 0,
    refused: 0,
    wrongKeys: 0,
    commandsRefused: 0,
    recordsDropped: 0,
    acceptsFailed: 0,
  };
  #address: Address;

  constructor(backend: RpcBackend, options: RpcServerOptions, log: RpcServerLog = {}) {
    this.#backend = backend;
    this.#options = options;
    this.#log = log;
    this.#cache = new MembersCache(backend);
    this.#statsCache = new StatsCache(backend);
    this.#address = options.listen;
    this.#budget = new BufferBudget(
      options.heldBytesMax ?? rpcLimits.heldBytesMax,
      this.#connections,
    );
    const socketOptions = {
      // A client that has ended its side of the connection might still expect responses.
      allowHalfOpen: true,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: rpcLimits.keepAliveMs,
    };
    this.#server = createServer(socketOptions, (socket) => this.#accept(socket));
  }

  /** The address that the server listens on, with the actual port. */
  get address(): Address {
    return this.#address;
  }

  get stats(): RpcServerStats {
    return {
      ...this.#stats,
      connections: this.#connections.size,
      heldBytes: this.#budget.bytes,
    };
  }

  /** @throws FolkmootError `ERR_OPTION` for a non-loopback address without `authKey`. `ERR_BIND` if binding fails. */
  async open(): Promise<void> {
    const { listen, authKey = '', allowUnauthenticated = false } = this.#options;
    if (isIP(listen.ip) === 0) {
      const text = `The RPC address ${listen.ip} is not an IP address. Give an address of this machine, such as 127.0.0.1.`;
      throw new FolkmootError('ERR_OPTION', text, { option: 'rpcAddress', value: listen.ip });
    }
    if (authKey === '' && !allowUnauthenticated && !isLoopback(listen.ip)) {
      const address = formatAddress(listen);
      const text = `The RPC address ${address} can be reached from other machines, and no auth key is set: anyone who connects would control this node. Set an auth key, listen on 127.0.0.1, or allow it explicitly (allowUnauthenticated).`;
      throw new FolkmootError('ERR_OPTION', text, { option: 'rpcAddress', value: address });
    }
    await listenOn(this.#server, listen);
    this.#server.on('error', (error) => {
      this.#stats.acceptsFailed += 1;
      this.#log.failed?.(error);
    });
    const { port } = this.#server.address() as AddressInfo;
    this.#address = { ip: listen.ip, port };
  }

  /** Stops accepting clients, and closes each connection after its remaining output has been sent. */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
    });
    for (const connection of this.#connections) connection.end();
    await closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #accept(socket: Socket): void {
    const { connectionsMax = rpcLimits.connectionsMax, authKey = '' } = this.#options;
    const from = `${socket.remoteAddress}:${socket.remotePort}`;
    const lacking = lackFor(socket, this.#connections.size >= connectionsMax);
    if (lacking !== undefined) {
      this.#stats.overflowed += 1;
      this.#log.overflowed?.(lacking);
      socket.destroy();
      return;
    }
    this.#stats.accepted += 1;
    this.#log.accepted?.(from);
    let dropped = 0;
    const connection = new ClientConnection({
      socket,
      backend: this.#backend,
      authKey,
      cache: this.#cache,
      statsCache: this.#statsCache,
      events: this.#events,
      extensions: this.#options.extensions ?? new Map(),
      reword: this.#options.reword,
      budget: this.#budget,
      dropped: () => {
        this.#stats.recordsDropped += 1;
        dropped += 1;
        if (dropped === 1) this.#log.dropped?.(from);
      },
      requested: (command) => this.#log.requested?.(from, command),
      wrongKey: () => {
        this.#stats.wrongKeys += 1;
        this.#log.wrongKey?.(from);
      },
      commandRefused: () => {
        this.#stats.commandsRefused += 1;
      },
      refused: (reason) => {
        this.#stats.refused += 1;
        this.#log.refused?.(from, reason);
      },
    });
    this.#connections.add(connection);
    socket.once('close', () => this.#connections.delete(connection));
  }
}

/** @throws FolkmootError `ERR_BIND` */
function listenOn(server: Server, { ip, port }: Address): Promise<void> {
  return onBothVersions(ip, (host) =>
    listenAs('RPC', { ip, port }, server, () => server.listen({ host, port, exclusive: true })),
  );
}
