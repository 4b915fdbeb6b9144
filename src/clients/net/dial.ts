/** Establishes a TCP connection to an instance of a service, and moves on to other instances if that fails. */

import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';

import { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { Chooser, FailedAttempt } from '../chooser.ts';
import { InFlight } from '../in-flight.ts';
import type { Router } from '../router.ts';
import { unreachableError } from '../silence-watch.ts';
import type { SilenceWatch } from '../silence-watch.ts';

export interface Route {
  readonly router: Router;
  readonly chooser: Chooser;
  /** The key for rendezvous hashing. */
  readonly key: string | undefined;
  /** The timeout of each attempt. */
  readonly timeoutMs: number;
}

/** A connection to one instance. It is watched only while it waits for that instance, because it may idle for hours. */
export class Link extends InFlight {
  readonly socket: Socket;
  /** Writes do not count as progress: the kernel keeps accepting them after the peer has vanished. */
  readonly sent = 0;
  /** Called while the instance's node does not answer pings. */
  onUnreachable: (() => void) | undefined;
  readonly #silences: SilenceWatch;
  #isWaiting = false;

  constructor(instance: ServiceInstance, silences: SilenceWatch) {
    super(instance);
    this.#silences = silences;
    this.socket = connect({ host: instance.address, port: instance.port, allowHalfOpen: true });
    // Errors are reported by `dial` and by the owner of the link. This listener covers an abandoned attempt.
    this.socket.on('error', () => undefined).on('close', () => this.setWaiting(false));
    this.setWaiting(true);
  }

  get received(): number {
    return this.socket.bytesRead;
  }

  setWaiting(isWaiting: boolean): void {
    if (isWaiting === this.#isWaiting) return;
    this.#isWaiting = isWaiting;
    if (isWaiting) this.#silences.add(this);
    else this.#silences.delete(this);
  }

  unreachable(): void {
    this.onUnreachable?.();
  }

  lost(error: FolkmootError): void {
    this.socket.destroy(error);
  }
}

/** @throws FolkmootError `ERR_NO_INSTANCE` if no instance accepts. If the signal is aborted, its reason is thrown. */
export async function dial(route: Route, signal: AbortSignal): Promise<Link> {
  const { router, chooser, key, timeoutMs } = route;
  let instance = chooser.first(key);
  if (instance === undefined) {
    await chooser.wait(signal);
    instance = chooser.first(key);
  }
  const failures: FailedAttempt[] = [];
  while (instance !== undefined) {
    signal.throwIfAborted();
    const link: Link = new Link(instance, router.silences);
    link.onUnreachable = () => {
      const hasOther = chooser.instead(link.instance, failures, key) !== undefined;
      if (hasOther) link.lost(unreachableError(link.instance));
    };
    try {
      await established(link, timeoutMs, signal);
      router.ejections.delete(instance);
      return link;
    } catch (error) {
      link.socket.destroy();
      signal.throwIfAborted();
      router.ejections.add(instance);
      failures.push({ instance, failure: 'refused', error });
      instance = chooser.retry(failures, key);
    }
  }
  throw chooser.noInstance(failures);
}

async function established(link: Link, timeoutMs: number, signal: AbortSignal): Promise<void> {
  const { socket } = link;
  const giveUp = (): void => {
    const error = new FolkmootError('ERR_TIMEOUT', `No connection within ${timeoutMs} ms.`);
    if (socket.connecting) socket.destroy(error);
  };
  // After the event loop was blocked, timers run before I/O, so look at the socket only after the next poll.
  const timer = setTimeout(() => setImmediate(giveUp), timeoutMs);
  try {
    await once(socket, 'connect', { signal });
  } finally {
    clearTimeout(timer);
    link.onUnreachable = undefined;
    link.setWaiting(false);
  }
}
