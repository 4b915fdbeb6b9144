/** A connection of Node's HTTP client to an instance. It carries one request at a time. */

import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

import type { Chooser } from '../chooser.ts';
import { InFlight } from '../in-flight.ts';
import type { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';

export class Connection extends InFlight {
  readonly socket: Duplex;
  readonly chooser: Chooser;
  /** Whether the agent may keep the connection for further requests. */
  isReusable = false;
  /** Whether the connection is in the agent's pool of idle connections. */
  isIdle = false;
  isConnecting = true;
  /** The value of {@link received} when the previous request on this connection ended. */
  receivedBefore = 0;
  /** Resends the current request to another service instance, if that is possible. */
  move: (() => void) | undefined;

  constructor(socket: Duplex, instance: ServiceInstance, chooser: Chooser) {
    super(instance);
    this.socket = socket;
    this.chooser = chooser;
  }

  get received(): number {
    return this.socket instanceof Socket ? this.socket.bytesRead : 0;
  }

  get sent(): number {
    const { socket } = this;
    return socket instanceof Socket ? socket.bytesWritten - socket.writableLength : 0;
  }

  unreachable(): void {
    this.move?.();
  }

  lost(error: FolkmootError): void {
    this.socket.destroy(error);
  }

  /** Resolves when the connection is established, including TLS. */
  async established(timeoutMs: number): Promise<void> {
    const { socket } = this;
    const timer = setTimeout(() => {
      socket.destroy(new Error(`No connection within ${timeoutMs} ms.`));
    }, timeoutMs);
    try {
      await new Promise((resolve, reject) => {
        // Keep this listener after connecting. It is the only error handler until a request gets the socket.
        socket.on('error', reject);
        socket.once('encrypted' in socket ? 'secureConnect' : 'connect', resolve);
      });
    } finally {
      clearTimeout(timer);
      this.isConnecting = false;
    }
  }

  /** Closes the connection: at once if it is idle, or else when its request is over. */
  retire(): void {
    this.isReusable = false;
    if (this.isIdle) this.socket.destroy();
  }
}
