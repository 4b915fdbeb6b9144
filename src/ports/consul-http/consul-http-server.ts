/** The server for Consul's HTTP API. */

import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import { createServer as createTlsServer, Server as TlsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';

import type { Address } from '../../model/addresses/address.ts';
import { optionError } from '../../node/options/option-values.ts';
import { isAmongLast } from '../../system/processes/descriptors.ts';
import type { Lack } from '../../system/processes/descriptors.ts';
import { listen, onBothVersions } from '../../system/network/listen.ts';
import { consulHttpLimits } from './consul-http-limits.ts';
import { resolveServerTls } from './server-tls.ts';
import type { ServerTls, ServerTlsOptions } from './server-tls.ts';

export interface ServerSetting {
  readonly listen: Address;
  /** The certificates; `undefined` for plain HTTP. */
  readonly tls: ServerTls | undefined;
  readonly connectionsMax: number;
  /** Called when the server has no room for a new connection. */
  readonly refused?: (lacking: 'connections' | 'descriptors') => void;
  /** Called when `setTls` has replaced the certificates. */
  readonly renewed?: (tls: ServerTls) => void;
}

/** The listen backlog. It is large, because all clients reconnect at once after a restart. The OS may cap it. */
const backlog = 4_096;

/**
 * Maximum number of surplus connections (above `connectionsMax`) that get a 429 response. The server closes all further
 * connections at once.
 */
const surplusMax = 100;

/** The server that `serveConsulHttp` returns. */
export class ConsulHttpServer implements AsyncDisposable {
  readonly #server: Server | TlsServer;
  readonly #answer: RequestListener;
  readonly #closed: () => void;
  readonly #refused: (lacking: Lack) => void;
  readonly #renewed: ServerSetting['renewed'];
  readonly #connectionsMax: number;
  readonly #tls: ServerTls | undefined;
  /** The connections that exceed the connection limit. The first request on such a connection gets a 429 response. */
  readonly #surplus = new WeakSet<Socket>();
  #connections = 0;
  #address: Address;

  constructor(
    { listen: address, tls, connectionsMax, refused = () => undefined, renewed }: ServerSetting,
    answer: RequestListener,
    closed: () => void,
  ) {
    this.#address = address;
    this.#answer = answer;
    this.#closed = closed;
    this.#refused = refused;
    this.#renewed = renewed;
    this.#connectionsMax = connectionsMax;
    this.#tls = tls;
    // These timeouts apply only to receiving the request. A blocking query may delay its response for much longer.
    const { headerBytesMax, headerMsMax, requestMsMax } = consulHttpLimits;
    const options = {
      keepAliveTimeout: 60_000,
      maxHeaderSize: headerBytesMax,
      headersTimeout: headerMsMax,
      requestTimeout: requestMsMax,
      handshakeTimeout: headerMsMax,
      // How often Node.js checks `headersTimeout` and `requestTimeout`. The check is cheap even with many blocking
      // queries, because Node.js skips the requests that it has fully received.
      connectionsCheckingInterval: 1_000,
    };
    this.#server =
      tls === undefined
        ? createServer(options)
        : createTlsServer({ ...options, ...tls, requestCert: tls.ca !== undefined });
    this.#server.maxConnections = connectionsMax + surplusMax;
    this.#server.on('connection', (socket: Socket) => {
      // Refuse the connection if the process is almost out of file descriptors. Gossip needs the last few descriptors.
      if (!isAmongLast(socket)) return;
      socket.destroy();
      refused('descriptors');
    });
    this.#server.on(tls === undefined ? 'connection' : 'secureConnection', (socket: Socket) =>
      this.#count(socket),
    );
    this.#server.on('request', (request, response) => this.#take(request, response));
    this.#server.on('checkContinue', (request: IncomingMessage, response: ServerResponse) => {
      // The client waits for `100 Continue` before it sends the body. Do not send that reply if the body is too long.
      const isShort =
        Number(request.headers['content-length'] ?? 0) <= consulHttpLimits.bodyBytesMax;
      if (isShort) response.writeContinue();
      else response.setHeader('Connection', 'close');
      this.#take(request, response);
    });
  }

  /** The address that the server listens on. Once the server is open, port 0 is replaced by the actual port. */
  get address(): Address {
    return this.#address;
  }

  /**
   * Replaces the certificates for new connections.
   *
   * @throws FolkmootError `ERR_OPTION` if the certificates are invalid, if the server was opened without TLS, or if the
   * call would change whether clients need a certificate.
   */
  setTls(tls: ServerTlsOptions): void {
    const context = resolveServerTls(tls);
    const before = this.#tls;
    if (!(this.#server instanceof TlsServer) || before === undefined) {
      throw optionError('tls', '(hidden)', 'This server has no TLS: open another one with it.');
    }
    // Refuse to add or remove `ca`. Node.js cannot turn client certificates on or off while a server is running.
    if ((context.ca === undefined) !== (before.ca === undefined)) {
      const remedy =
        'Whether clients need a certificate is decided when a server opens: open another one.';
      throw optionError('tls.ca', '(hidden)', remedy);
    }
    this.#server.setSecureContext(context);
    this.#renewed?.(context);
  }

  /** @throws FolkmootError `ERR_BIND` */
  async open(): Promise<void> {
    const { ip, port } = this.#address;
    const server = this.#server;
    await onBothVersions(ip, (host) =>
      listen('HTTP', this.#address, server, () => server.listen({ host, port, backlog })),
    );
    this.#address = { ip, port: (this.#server.address() as AddressInfo).port };
  }

  /** Closes the server. Never rejects. */
  async close(): Promise<void> {
    this.#closed();
    const closed = new Promise((resolve) => {
      this.#server.close(resolve);
    });
    this.#server.closeAllConnections();
    await closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #count(socket: Socket): void {
    this.#connections += 1;
    socket.once('close', () => {
      this.#connections -= 1;
    });
    if (this.#connections <= this.#connectionsMax) return;
    this.#refused('connections');
    this.#surplus.add(socket);
    socket.setTimeout(consulHttpLimits.headerMsMax, () => socket.destroy());
  }

  #take(request: IncomingMessage, response: ServerResponse): void {
    if (!this.#surplus.has(request.socket)) {
      this.#answer(request, response);
      return;
    }
    response.writeHead(429, { 'Content-Type': 'text/plain', Connection: 'close' });
    response.end(`More than ${this.#connectionsMax} connections are open already`);
  }
}
