/** One TCP or TLS connection of Node's HTTP client to an instance. */

import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';

import { InFlight } from '../liveness/in-flight.ts';
import type { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';

export interface ConnectionOwner {
  /** Called when the connection is ready for a request. With TLS, the certificate has been verified by then. */
  established(connection: Connection): void;
  failed(connection: Connection, error: Error): void;
  unreachable(connection: Connection): void;
}

export class Connection extends InFlight {
  readonly socket: Socket;
  isEstablished = false;
  readonly #owner: ConnectionOwner;

  constructor(socket: Socket, instance: ServiceInstance, owner: ConnectionOwner) {
    super(instance);
    this.socket = socket;
    this.#owner = owner;
    socket.on('error', (error) => owner.failed(this, error));
    socket.once(socket instanceof TLSSocket ? 'secureConnect' : 'connect', () => {
      this.isEstablished = true;
      owner.established(this);
    });
  }

  get received(): number {
    return this.socket.bytesRead;
  }

  get sent(): number {
    return this.socket.bytesWritten - this.socket.writableLength;
  }

  unreachable(): void {
    this.#owner.unreachable(this);
  }

  lost(error: FolkmootError): void {
    this.socket.destroy(error);
  }
}
