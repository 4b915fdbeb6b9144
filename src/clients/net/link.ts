/** An established connection. It is watched only while it waits for its instance, because it may idle for hours. */

import type { Socket } from 'node:net';
// Like the timers of a plain socket, this one is hidden from a test's fake timers.
import { clearInterval, setInterval } from 'node:timers';

import type { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { InFlight } from '../liveness/in-flight.ts';
import type { SilenceWatch } from '../liveness/silence-watch.ts';

/** TLS and HTTP/2 bypass the socket's stream. Their traffic shows only in its counters, which are read this often. */
const pollMs = 250;

export class Link extends InFlight {
  /** Writes do not count as progress: the kernel keeps accepting them after the peer has vanished. */
  readonly sent = 0;
  readonly #socket: Socket;
  readonly #silences: SilenceWatch;
  readonly #onLost: (error: FolkmootError) => void;
  readonly #timer = setInterval(() => this.#poll(), pollMs).unref();
  #isWaiting = false;
  #read = 0;
  #written = 0;

  constructor(
    socket: Socket,
    instance: ServiceInstance,
    silences: SilenceWatch,
    onLost: (error: FolkmootError) => void,
  ) {
    super(instance);
    this.#socket = socket;
    this.#silences = silences;
    this.#onLost = onLost;
  }

  get received(): number {
    return this.#socket.bytesRead;
  }

  wrote(): void {
    this.mayPing = true;
    this.#setWaiting(true);
  }

  /** Ends the wait if data has arrived since the last call. */
  listen(): void {
    const { received } = this;
    if (received === this.#read) return;
    this.#read = received;
    // `bytesWritten` adds up all queued writes, which is too slow to do at each read.
    if (this.#socket.writableLength === 0) this.#written = this.#socket.bytesWritten;
    this.#setWaiting(false);
  }

  /** Nothing that was sent on a socket can move to another instance. */
  unreachable(): void {}

  lost(error: FolkmootError): void {
    this.#onLost(error);
  }

  close(): void {
    clearInterval(this.#timer);
    this.#setWaiting(false);
  }

  #poll(): void {
    // A socket that was sent to a child process has lost its handle, and is never destroyed.
    if (this.#socket.pending) return this.close();
    const { bytesRead, bytesWritten } = this.#socket;
    const [hasRead, hasWritten] = [bytesRead !== this.#read, bytesWritten !== this.#written];
    if (!hasRead && !hasWritten) return;
    [this.#read, this.#written] = [bytesRead, bytesWritten];
    // If both counters have grown, the write may have come last. But it was probably answered, so it is worth no ping.
    this.mayPing = !hasRead;
    this.#setWaiting(hasWritten);
  }

  #setWaiting(isWaiting: boolean): void {
    if (isWaiting === this.#isWaiting) return;
    this.#isWaiting = isWaiting;
    if (isWaiting) this.#silences.add(this);
    else this.#silences.delete(this);
  }
}
