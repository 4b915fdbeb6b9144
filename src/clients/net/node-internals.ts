/**
 * The undocumented parts of `net.Socket` that a socket by name relies on. Node.js has no public way to let one socket
 * try several ports, or to see the reads of a TLS socket from below. `test/property/clients/differential-net.test.ts` or
 * `test/unit/clients/net/connect.test.ts` fails if one of these parts changes.
 */

import { Socket } from 'node:net';

import { FolkmootError } from '../../model/error.ts';

interface Internals {
  readonly _handle?: object | null;
  _undestroy(this: Socket): void;
}

/** @throws FolkmootError `ERR_STATE` if the runtime lacks a part, because a socket could then hang in silence. */
export function assertSocketInternals(): void {
  const plain = new Socket();
  const missing = ['_handle', '_parent', '_undestroy'].find((name) => !(name in plain));
  if (missing === undefined) return;
  const message = `folkmoot/net needs the private member ${missing} of net.Socket, which this runtime lacks. Update Folkmoot, or connect to the address that registry.pick() returns.`;
  throw new FolkmootError('ERR_STATE', message, { state: 'unsupported' });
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

/**
 * Calls `listener` when a socket, or a TLS socket on top of it, has read or is about to write. Node.js then follows the
 * chain of `_parent` to restart the timeouts. A TCP socket is the end of that chain.
 */
export function onActivity(prototype: Socket, listener: (socket: Socket) => unknown): void {
  Object.defineProperty(prototype, '_parent', {
    get(this: Socket) {
      listener(this);
      return null;
    },
    set() {},
  });
}
