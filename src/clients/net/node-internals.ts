/**
 * The undocumented parts of `net.Socket` that a socket by name relies on. Node.js has no public way to let one socket
 * try several ports. `test/property/clients/differential-net.test.ts` fails if one of these parts changes.
 */

import { Socket } from 'node:net';

interface Internals {
  readonly _handle?: object | null;
  _undestroy(this: Socket): void;
}

/** Whether a TLS socket has taken over the socket's handle. It keeps that handle, so the handle must not be replaced. */
export function isUnderTls(socket: Socket): boolean {
  const handle = (socket as Socket & Internals)._handle ?? {};
  return Object.getOwnPropertyDescriptor(handle, 'reading')?.get !== undefined;
}

/** Node.js resets a socket's stream whenever it gets a new handle. Between two attempts, that would undo `end()`. */
export function keepStreamState(prototype: Socket): void {
  (prototype as Socket & Internals)._undestroy = function () {
    if (this.destroyed) (Socket.prototype as Socket & Internals)._undestroy.call(this);
  };
}
