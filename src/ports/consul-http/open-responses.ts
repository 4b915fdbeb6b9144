/**
 * Ends the requests of a closed connection. Node.js emits `close` only for the response that is being sent, not for
 * those that wait behind it because the client has sent several requests at once.
 */

import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

const pending = new WeakMap<Socket, Set<ServerResponse>>();

/** Makes a response emit `close` when its connection is closed, whether it has its turn or not. */
export function closeWith(socket: Socket, response: ServerResponse): void {
  const responses = pending.get(socket) ?? followed(socket);
  responses.add(response);
  response.once('close', () => responses.delete(response));
}

function followed(socket: Socket): Set<ServerResponse> {
  const responses = new Set<ServerResponse>();
  pending.set(socket, responses);
  socket.once('close', () => {
    for (const response of responses) response.emit('close');
  });
  return responses;
}
