/** Reports the result and latency of a `node:http` request to outlier detection, without affecting the request. */

import { subscribe } from 'node:diagnostics_channel';
import { errorMonitor } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

import type { Trial } from '../outlier-detector.ts';

/** The diagnostics channel on which Node reports that response headers have arrived (despite the name `finish`). */
const answerChannel = 'http.client.response.finish';

/** The outlier detection sample of each socket's latest request. Sockets are the keys, to create less garbage. */
const trials = new WeakMap<Socket, Trial>();
let isSubscribed = false;

/**
 * Subscribes to all HTTP responses through a diagnostics channel, once per process. A `response` listener would have a
 * side effect: Node would stop discarding unread responses.
 */
function followAnswers(): void {
  if (isSubscribed) return;
  isSubscribed = true;
  subscribe(answerChannel, (message) => {
    const { socket, statusCode = 0 } = (message as { readonly response: IncomingMessage }).response;
    trials.get(socket)?.end(statusCode >= 500 ? 'failure' : 'success');
  });
}

/**
 * Reports a request's result and latency to outlier detection. `begin` starts the measurement when the request gets a
 * connection. `begin` returns `undefined` if that connection does not lead to a service instance.
 */
export function judgeRequest(
  request: ClientRequest,
  begin: (socket: Socket) => Trial | undefined,
): void {
  followAnswers();
  request.on('socket', (socket) => {
    const trial = begin(socket);
    if (trial === undefined) return;
    trials.set(socket, trial);
    // Record the failure now. Most programs react to a timeout by destroying the request, which hides the cause.
    request.on('timeout', () => {
      trial.end('failure');
    });
    request.on(errorMonitor, (error: Error) => {
      trial.end(isFault(error, socket) ? 'failure' : 'unknown');
    });
    request.on('close', () => {
      trial.end('unknown');
    });
  });
}

/**
 * Whether the error is the instance's fault. The error code cannot tell, because Node reports `ECONNRESET` even when
 * the caller itself destroys the request.
 */
function isFault(error: Error, socket: Socket): boolean {
  const { name } = error.cause instanceof Error ? error.cause : error;
  return name === 'TimeoutError' || socket.readableEnded || socket.errored !== null;
}
