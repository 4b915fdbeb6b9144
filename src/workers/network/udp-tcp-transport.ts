/** The transport for real networks: one UDP and one TCP socket on the same port. */

import { createSocket } from 'node:dgram';
import type { RemoteInfo, Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Server, Socket as TcpSocket } from 'node:net';

import { lackFor } from '../../system/processes/descriptors.ts';
import { unmapIp } from '../../model/addresses/address.ts';
import type { Address } from '../../model/addresses/address.ts';
import { hasDualStackUdp } from '../../system/network/listen.ts';
import { bindError, systemCode } from './bind-error.ts';
import { TcpConnection, peerOf, socketIp } from './tcp-connection.ts';
import { transportCounters } from './transport.ts';
import type {
  Connection,
  ConnectionListener,
  Transport,
  TransportCounters,
  TransportListener,
} from './transport.ts';

/** Maximum attempts to find a free port. Retries are needed because the port chosen for UDP may be in use for TCP. */
export const bindAttemptsMax = 10;

/** Maximum number of open TCP connections, incoming and outgoing. Further incoming connections are rejected. */
export const connectionsMax = 512;

/** Minimum size of the receive buffer to request. If the kernel refuses a size, the transport tries half as much. */
const receiveBufferBytesMin = 64 * 1024;

/** Maximum number of incoming connections that can wait in the kernel's accept queue. */
const listenBacklog = 511;

export interface UdpTcpOptions {
  /** The requested size of the UDP receive buffer. */
  readonly receiveBufferBytes: number;
  readonly advertise?: Address | undefined;
}

export class UdpTcpTransport implements Transport {
  readonly #wantedBufferBytes: number;
  readonly #isKnownByIpv4: boolean;
  readonly #counters = transportCounters();
  readonly #connections = new Set<TcpSocket>();
  #udp: UdpSocket | undefined;
  #server: Server | undefined;
  #isDualStack = false;
  #isIpv6 = false;
  #isReferenced = true;
  #receiveBufferBytes = 0;
  #closed: Promise<void> | undefined;

  constructor(options: UdpTcpOptions) {
    this.#wantedBufferBytes = options.receiveBufferBytes;
    this.#isKnownByIpv4 = options.advertise?.ip.includes(':') === false;
  }

  get counters(): Readonly<TransportCounters> {
    return this.#counters;
  }

  get receiveBufferBytes(): number {
    return this.#receiveBufferBytes;
  }

  async open(bind: Address, listener: TransportListener): Promise<Address> {
    // As in Go, `::` and `0.0.0.0` both listen on IPv4 and IPv6. A specific address listens only on its own family.
    let { ip } = bind;
    // If one socket cannot have both, it takes the IP version of the address that other members send to.
    if (ip === '::' || ip === '0.0.0.0')
      ip = this.#isKnownByIpv4 && !hasDualStackUdp() ? '0.0.0.0' : '::';
    this.#isDualStack = ip === '::';
    this.#isIpv6 = ip.includes(':');
    for (let attempt = 1; ; attempt += 1) {
      const udp = this.#createUdp();
      try {
        const port = await bindUdp(udp, { ip, port: bind.port });
        const server = createServer({ allowHalfOpen: true });
        await listenTcp(server, { ip, port }, !this.#isDualStack);
        this.#attach(udp, server, listener);
        return { ip: bind.ip, port };
      } catch (error) {
        udp.close();
        const isTaken = systemCode(error) === 'EADDRINUSE';
        // Another program may have the port for IPv6 only.
        const mayTryIpv4 =
          isTaken && bind.ip === '0.0.0.0' && bind.port !== 0 && this.#isKnownByIpv4;
        if (this.#isDualStack && (lacksIpv6(error) || mayTryIpv4)) {
          ip = '0.0.0.0';
          this.#isDualStack = false;
          this.#isIpv6 = false;
          continue;
        }
        const mayRetry = bind.port === 0 && isTaken;
        if (!mayRetry || attempt >= bindAttemptsMax) throw bindError(bind, error);
      }
    }
  }

  send(packet: Uint8Array, to: Address): void {
    if (this.#udp === undefined || this.#closed !== undefined) return;
    this.#counters.packetsSent += 1;
    this.#counters.bytesSent += packet.length;
    try {
      this.#udp.send(packet, to.port, this.#socketAddress(to.ip), this.#onSent);
    } catch {
      this.#counters.sendErrors += 1; // The port is 0, or the socket does not support the address family.
    }
  }

  dial(to: Address, listener: ConnectionListener): Connection {
    const host = unmapIp(to.ip);
    const socket = connect({ host, port: to.port, allowHalfOpen: true, autoSelectFamily: false });
    return this.#adopt(socket, to, listener);
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  ref(): void {
    this.#isReferenced = true;
    this.#udp?.ref();
    this.#server?.ref();
    // Skip destroyed sockets. On such a socket, each `ref` call would leak a `connect` listener.
    for (const socket of this.#connections) if (!socket.destroyed) socket.ref();
  }

  unref(): void {
    this.#isReferenced = false;
    this.#udp?.unref();
    this.#server?.unref();
    for (const socket of this.#connections) if (!socket.destroyed) socket.unref();
  }

  readonly #onSent = (error: Error | null): void => {
    if (error !== null) this.#counters.sendErrors += 1;
  };

  #createUdp(): UdpSocket {
    const type = this.#isIpv6 ? 'udp6' : 'udp4';
    const family = this.#isIpv6 ? 6 : 4;
    // Skip the DNS lookup, because every destination is an IP address. A lookup would delay each packet by one tick.
    const lookup = (
      host: string,
      _options: object,
      done: (error: null, address: string, family: number) => void,
    ): void => done(null, host, family);
    return createSocket({ type, ipv6Only: this.#isIpv6 && !this.#isDualStack, lookup });
  }

  #attach(udp: UdpSocket, server: Server, listener: TransportListener): void {
    this.#udp = udp;
    this.#server = server;
    this.#receiveBufferBytes = growReceiveBuffer(udp, this.#wantedBufferBytes);
    udp.on('message', (bytes: Uint8Array, from: RemoteInfo) => {
      this.#counters.reads += 1;
      this.#counters.packetsReceived += 1;
      this.#counters.bytesReceived += bytes.length;
      // A plain array is cheaper to slice than a `Buffer`, and lets V8 optimise the decoders for a single type.
      const packet = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
      listener.packet(packet, { ip: socketIp(from.address), port: from.port });
    });
    // Sending to a closed port can cause an `error` event on this socket. The socket stays usable.
    udp.on('error', () => {
      this.#counters.sendErrors += 1;
    });
    server.on('error', () => {
      this.#counters.acceptErrors += 1;
    });
    server.on('connection', (socket) => this.#accept(socket, listener));
    if (!this.#isReferenced) this.unref();
  }

  #accept(socket: TcpSocket, listener: TransportListener): void {
    this.#counters.reads += 1;
    const connection = new TcpConnection(socket, peerOf(socket), this.#counters);
    const lacking = lackFor(socket, this.#connections.size >= connectionsMax);
    if (lacking !== undefined) listener.refused?.(lacking);
    const connectionListener = lacking === undefined ? listener.accepted(connection) : undefined;
    if (connectionListener === undefined) {
      this.#counters.acceptErrors += 1;
      socket.on('error', ignore);
      socket.destroy();
      return;
    }
    this.#track(socket);
    connection.listen(connectionListener);
  }

  #adopt(socket: TcpSocket, peer: Address, listener: ConnectionListener): Connection {
    const connection = new TcpConnection(socket, peer, this.#counters);
    this.#track(socket);
    connection.listen(listener);
    return connection;
  }

  #track(socket: TcpSocket): void {
    this.#connections.add(socket);
    socket.on('close', () => this.#connections.delete(socket));
    if (!this.#isReferenced) socket.unref();
  }

  /** Returns `ip` in the form that the socket needs. A dual-stack socket needs IPv4 addresses in IPv4-mapped form. */
  #socketAddress(ip: string): string {
    const bare = unmapIp(ip);
    return this.#isDualStack && !bare.includes(':') ? `::ffff:${bare}` : bare;
  }

  async #close(): Promise<void> {
    const ends: Promise<unknown>[] = [];
    if (this.#udp !== undefined) {
      ends.push(once(this.#udp, 'close'));
      this.#udp.close();
    }
    if (this.#server !== undefined) {
      ends.push(once(this.#server, 'close'));
      this.#server.close();
    }
    for (const socket of this.#connections) socket.destroy();
    await Promise.all(ends);
  }
}

/** Whether `error` means that IPv6 is disabled in the system or container. */
function lacksIpv6(error: unknown): boolean {
  return ['EAFNOSUPPORT', 'EADDRNOTAVAIL', 'EPROTONOSUPPORT'].includes(systemCode(error));
}

function ignore(): void {
  // Errors of a rejected socket do not matter.
}

async function bindUdp(udp: UdpSocket, bind: Address): Promise<number> {
  const listening = once(udp, 'listening');
  // `exclusive` gives each `node:cluster` worker its own socket, because each worker is a separate node.
  udp.bind({ address: bind.ip, port: bind.port, exclusive: true });
  await listening;
  return udp.address().port;
}

async function listenTcp(server: Server, at: Address, ipv6Only: boolean): Promise<void> {
  const listening = once(server, 'listening');
  server.listen({
    host: at.ip,
    port: at.port,
    backlog: listenBacklog,
    exclusive: true,
    ...(at.ip.includes(':') && { ipv6Only }),
  });
  await listening;
}

/** Requests a receive buffer size, and tries smaller sizes if the kernel refuses. Returns the granted size. */
function growReceiveBuffer(udp: UdpSocket, wantedBytes: number): number {
  for (let bytes = wantedBytes; bytes >= receiveBufferBytesMin; bytes = Math.floor(bytes / 2)) {
    try {
      udp.setRecvBufferSize(bytes);
      break;
    } catch {
      // The system refused this size, so try a smaller size. Linux never refuses: it silently applies its maximum.
    }
  }
  const reported = udp.getRecvBufferSize();
  // Linux reports twice the usable size, because the kernel keeps one half for its own bookkeeping.
  return process.platform === 'linux' ? Math.floor(reported / 2) : reported;
}
