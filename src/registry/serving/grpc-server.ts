/** Prepares a server of `@grpc/grpc-js` for serving, without importing that package. */

import type { AddressInfo, Server } from 'node:net';

import { optionError } from '../../options/option-error.ts';
import { drainAtDisconnect } from './bypassed-close.ts';
import { GracefulClose } from './graceful-close.ts';
import { GrpcHealthService } from './grpc-health-service.ts';
import type { MethodTable } from './grpc-health-service.ts';
import { listenersOf, missingFieldsOf, onListenerAdded } from './grpc-internals.ts';
import { GrpcStatus } from './grpc-status.ts';
import { grpcProgressInterceptor } from './progress.ts';
import type { GrpcServer, ServeOptions } from './serve-options.ts';
import { addressInfo, directCheckOf } from './server-service.ts';
import type { Endpoint } from './server-service.ts';
import { Traffic } from './traffic.ts';

const prepared = Symbol.for('folkmoot.grpcServer');

type FullServer = GrpcServer & MethodTable & { [prepared]?: PreparedServer };

export function isGrpcServer(value: unknown): value is FullServer {
  const methods = ['bindAsync', 'tryShutdown', 'forceShutdown', 'register', 'unregister'];
  return methods.every((name) => typeof Reflect.get(Object(value), name) === 'function');
}

/** @throws FolkmootError `ERR_OPTION` for an option that a gRPC server cannot follow. */
export function grpcEndpoint(server: FullServer, options: ServeOptions): Endpoint {
  const { healthPath = false, deadlines, port } = options;
  if (healthPath !== false) {
    const remedy = 'A gRPC server has the standard health service. Give false to leave it out.';
    throw optionError('healthPath', healthPath, remedy);
  }
  if (deadlines === true) {
    const remedy = 'In a gRPC server, call withDeadlineOf(call, work) in the handlers.';
    throw optionError('deadlines', deadlines, remedy);
  }
  const missing = missingFieldsOf(server);
  if (listenersOf(server) === undefined && port === undefined) {
    throw optionError('port', port, `${missing} Give the port that bindAsync has reported.`);
  }
  if (missing !== undefined) {
    process.emitWarning(
      `${missing} The server runs, with the limits that docs/operations/PACKAGING.md#private-apis names.`,
      'FolkmootWarning',
    );
  }
  const shared = (): PreparedServer => (server[prepared] ??= new PreparedServer(server));
  return {
    // A request would need the client credentials that suit the server's.
    ownCheck: directCheckOf(options),
    isListening: () => listenersOf(server)?.length !== 0,
    address: () => addressOf(listenersOf(server), port),
    onListening: (listener) => {
      shared().onBound.add(listener);
      return () => shared().onBound.delete(listener);
    },
    share: () => shared().closer,
    attach: (served) =>
      options.healthPath === false
        ? () => undefined
        : shared().health.add(new GrpcStatus(served, options.check)),
  };
}

/** Chooses among the server's listeners: the one on `port`, or else the first that has a port. */
function addressOf(listeners: readonly Server[] | undefined, port = 0): AddressInfo {
  if (listeners === undefined) return { address: '::', family: 'IPv6', port };
  const all = listeners.map((listener) => listener.address());
  const ports = all.filter((address) => typeof address === 'object' && address !== null);
  return addressInfo(ports.find((address) => address.port === port) ?? ports[0] ?? all[0]);
}

/** What all services of a gRPC server share. */
class PreparedServer {
  readonly closer: GracefulClose;
  readonly health: GrpcHealthService;
  readonly onBound = new Set<() => void>();
  readonly #server: FullServer;
  readonly #traffics = new Map<Server, Traffic>();

  constructor(server: FullServer) {
    this.#server = server;
    this.health = new GrpcHealthService(server);
    const bindAsync = server.bindAsync.bind(server);
    const tryShutdown = server.tryShutdown.bind(server);
    const forceShutdown = server.forceShutdown.bind(server);
    this.closer = new GracefulClose({
      traffics: () => [...this.#traffics.values()],
      onDrain: () => this.health.refresh(),
      stopAccepting: (onClosed) => {
        this.health.close();
        tryShutdown(onClosed);
      },
      cut: forceShutdown,
    });
    this.#watchListeners();
    // A `bindAsync` that is already under way ends without the wrapper below.
    let binds = 0;
    onListenerAdded(server, () => {
      this.#watchListeners();
      if (binds === 0) for (const listener of this.onBound) listener();
    });
    server.bindAsync = (port, credentials, callback) => {
      binds += 1;
      bindAsync(port, credentials, (error, bound) => {
        binds -= 1;
        this.closer.portSearch.tried(
          error === null ? bound : Number(port.split(':').at(-1)),
          error === null,
        );
        this.#watchListeners();
        if (error === null) for (const listener of this.onBound) listener();
        callback(error, bound);
      });
    };
    server.tryShutdown = (callback) => {
      if (this.closer.isInCharge) this.closer.stopAll(callback);
      else tryShutdown(callback);
    };
    server.forceShutdown = () => {
      forceShutdown();
      this.closer.stopAll(undefined, AbortSignal.abort());
    };
  }

  #watchListeners(): void {
    for (const listener of listenersOf(this.#server) ?? []) {
      if (this.#traffics.has(listener)) continue;
      const traffic = new Traffic(listener);
      traffic.interceptors.add(grpcProgressInterceptor(this.#server));
      this.#traffics.set(listener, traffic);
      drainAtDisconnect(listener, this.closer);
      listener.once('close', () => this.#traffics.delete(listener));
    }
  }
}
