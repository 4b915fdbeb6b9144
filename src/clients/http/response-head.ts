/**
 * Reports the beginning of a response to a `node:http` request. It uses a diagnostics channel instead of a `response`
 * listener. With such a listener, Node would stop discarding the responses that nobody reads.
 */

import { subscribe } from 'node:diagnostics_channel';
import type { EventEmitter } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

/** Despite its name, this channel fires when the headers arrive. */
const channel = 'http.client.response.finish';
const answered = Symbol('answered');
let isSubscribed = false;

/** Calls `listener` with the status of a request's response, or of each response on a socket. */
export function onStatus(
  source: ClientRequest | Socket,
  listener: (status: number, response: IncomingMessage) => void,
): void {
  if (!isSubscribed) subscribe(channel, announce);
  isSubscribed = true;
  (source as EventEmitter).on(answered, listener);
}

function announce(message: unknown): void {
  const { request, response } = message as { request: ClientRequest; response: IncomingMessage };
  request.emit(answered, response.statusCode ?? 0, response);
  request.socket?.emit(answered, response.statusCode ?? 0, response);
}
