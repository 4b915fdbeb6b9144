/**
 * Sends a read of Node's HTTP client again, over a spare connection to another instance. A `ClientRequest` cannot
 * change its socket, so the spare's response is fed into the original socket. Whichever instance answers first wins.
 */

import type { ClientRequest } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

import { isRead } from '../hedging.ts';

/** Node links a socket to its current request, and keeps the serialised head. Its types declare neither. */
export type RequestSocket = Socket & {
  readonly _httpMessage?: (ClientRequest & { readonly _header?: string | null }) | null;
};

/** Returns the socket's whole request, if it is a read that consists of nothing but its head. */
export function resendableHead({ _httpMessage: request }: RequestSocket): string | undefined {
  const head = request?._header;
  if (typeof head !== 'string' || !request?.writableEnded || !isRead(request.method))
    return undefined;
  return /\r\n(?:content-length|transfer-encoding|upgrade):/i.test(head) ? undefined : head;
}

/** Writes `head` to the spare. `onTakeOver` is called if the spare is the first to deliver response data. */
export function resend(
  socket: RequestSocket,
  spare: Duplex,
  head: string,
  onTakeOver: () => void,
): void {
  const { _httpMessage: request, bytesRead } = socket;
  const drop = (): void => void spare.destroy();
  request?.once('close', drop);
  // Until the spare has taken over, its failure leaves the request waiting for the original instance.
  spare.on('error', () => undefined);
  spare.write(head, 'latin1');
  spare.once('data', (chunk: Buffer) => {
    if (!request || socket.destroyed || socket.bytesRead !== bytesRead) return drop();
    // The response to the original request may still arrive, so the socket cannot serve another request.
    request.shouldKeepAlive = false;
    request.off('close', drop);
    socket.once('close', drop);
    onTakeOver();
    feed(socket, spare, chunk);
  });
}

/** Makes `socket` deliver the data of `spare`, with backpressure, and discard its own. */
function feed(socket: Socket, spare: Duplex, first: Buffer): void {
  const push = socket.push.bind(socket);
  const deliver = (chunk: Buffer): void => {
    // Data from the spare must also restart the socket's idle timeout.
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
