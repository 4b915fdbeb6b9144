/**
 * Resends a read-only `node:http` request to another instance, over a second connection (`spare`). The first response
 * wins. A `ClientRequest` cannot change its socket, so data from `spare` is fed into the original socket.
 */

import type { ClientRequest } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

import { isRead } from '../hedging.ts';

/** A socket with two private Node.js fields: the socket's current request, and that request's serialised headers. */
export type RequestSocket = Socket & {
  readonly _httpMessage?: (ClientRequest & { readonly _header?: string | null }) | null;
};

/** Returns the text of the socket's current request, if the request is read-only and has no body. */
export function resendableHead({ _httpMessage: request }: RequestSocket): string | undefined {
  const head = request?._header;
  if (typeof head !== 'string' || !request?.writableEnded || !isRead(request.method))
    return undefined;
  return /\r\n(?:content-length|transfer-encoding|upgrade):/i.test(head) ? undefined : head;
}

/** Resends the request `head` over a second connection, `spare`. Calls `onTakeOver` if `spare` responds first. */
export function resend(
  socket: RequestSocket,
  spare: Duplex,
  head: string,
  onTakeOver: () => void,
): void {
  const { _httpMessage: request, bytesRead } = socket;
  const drop = (): void => void spare.destroy();
  request?.once('close', drop);
  // If `spare` fails before any response data arrives, the request keeps waiting for the original instance.
  spare.on('error', () => undefined);
  spare.write(head, 'latin1');
  spare.once('data', (chunk: Buffer) => {
    if (!request || socket.destroyed || socket.bytesRead !== bytesRead) return drop();
    // The original instance may still respond on `socket`, so `socket` must not be reused for another request.
    request.shouldKeepAlive = false;
    request.off('close', drop);
    socket.once('close', drop);
    onTakeOver();
    feed(socket, spare, chunk);
  });
}

/** Makes `socket` emit the data from `spare`, with backpressure. Data from the original instance is discarded. */
function feed(socket: Socket, spare: Duplex, first: Buffer): void {
  const push = socket.push.bind(socket);
  const deliver = (chunk: Buffer): void => {
    // Data from the second connection (`spare`) must also restart the idle timeout of `socket`.
    if (socket.timeout) socket.setTimeout(socket.timeout);
    if (!push(chunk)) spare.pause();
  };
  socket.push = () => false;
  socket._read = () => void spare.resume();
  spare.on('data', deliver);
  spare.on('end', () => push(null));
  spare.on('error', (error) => socket.destroy(error));
  deliver(first);
}
