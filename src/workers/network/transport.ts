/**
 * The interface through which a node sends and receives packets and streams on one port. A transport only moves bytes
 * and reports events. It has no clock and no timeouts: the driver (the engine's I/O layer) handles those.
 */

import type { Address } from '../../model/addresses/address.ts';
import type { Lack } from '../../system/processes/descriptors.ts';

/** Why a connection failed. */
export interface ConnectionFailure {
  readonly reason: 'refused' | 'unreachable' | 'closed';
  readonly text: string;
}

/** Receives the events of one connection. `closed` is called exactly once, as the last event. */
export interface ConnectionListener {
  /** Data was received. The listener may keep `chunk`. */
  data(chunk: Uint8Array): void;
  /** The peer has finished sending (a half-close). This node can still send. */
  ended(): void;
  /** The connection is closed. `failure` is undefined after a clean close by both peers. */
  closed(failure: ConnectionFailure | undefined): void;
}

/** One stream to or from a peer. */
export interface Connection {
  readonly peer: Address;
  /** Sends bytes. Bytes written before the connection is open are buffered until it opens. */
  write(bytes: Uint8Array): void;
  /** Ends this side of the connection, once the bytes written so far have been sent. */
  end(): void;
  /** Enables TCP keep-alive, which detects that the peer has disappeared without closing the connection. */
  keepAlive(): void;
  /** Aborts the connection. The listener still gets its `closed` call. Idempotent. */
  destroy(): void;
}

/** Receives the events of an open transport. */
export interface TransportListener {
  /** A packet was received. The listener may keep `bytes`. */
  packet(bytes: Uint8Array, from: Address): void;
  /** A peer opened a connection. Return a listener to accept the connection, or `undefined` to reject it. */
  accepted(connection: Connection): ConnectionListener | undefined;
  /** The transport has closed a new connection, for which it has no room. */
  refused?(lacking: Lack): void;
}

/** The counters of a transport; they only increase. */
export interface TransportCounters {
  packetsReceived: number;
  packetsSent: number;
  bytesReceived: number;
  bytesSent: number;
  /** The number of bytes received over streams. `bytesReceived` and `bytesSent` include the stream counters. */
  streamBytesReceived: number;
  streamBytesSent: number;
  /** The number of packets that could not be handed to the network. */
  sendErrors: number;
  /** The number of incoming connections that were rejected or could not be accepted. */
  acceptErrors: number;
  /**
   * Counts every network event: packets, stream chunks, and connections that were accepted, opened or ended. If the
   * counter grew during an event loop tick, more data may be waiting in the kernel.
   */
  reads: number;
}

/** Sends and receives packets and streams on one port. Can be opened and closed only once. */
export interface Transport {
  readonly counters: Readonly<TransportCounters>;
  /** The size of the UDP receive buffer that the kernel granted; 0 if there is no such buffer. */
  readonly receiveBufferBytes: number;
  /**
   * Listens for packets and streams on the address `bind`. If the port is 0, a free port is chosen. Returns the bound
   * address. Rejects with `ERR_BIND` if the address cannot be bound.
   */
  open(bind: Address, listener: TransportListener): Promise<Address>;
  /** Sends a packet without any guarantee of delivery. A failure is counted in `sendErrors`, and is not thrown. */
  send(packet: Uint8Array, to: Address): void;
  /** Opens a stream. Failures are reported to `listener`; there is no timeout. */
  dial(to: Address, listener: ConnectionListener): Connection;
  /** Stops listening, destroys all connections, and resolves when the port is free. Idempotent. */
  close(): Promise<void>;
  /** Keeps the process alive while the transport is open. This is the default behaviour. */
  ref(): void;
  unref(): void;
}

export function transportCounters(): TransportCounters {
  return {
    packetsReceived: 0,
    packetsSent: 0,
    bytesReceived: 0,
    bytesSent: 0,
    streamBytesReceived: 0,
    streamBytesSent: 0,
    sendErrors: 0,
    acceptErrors: 0,
    reads: 0,
  };
}
