/** Reports the result and latency of a `node:http` request to outlier detection, without affecting the request. */

import { subscribe } from 'node:diagnostics_channel';
import { errorMonitor } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

import type { Trial } from '../outlier-detector.ts';

/** The diagnostics channel on which Node reports that response headers have arrived (despite the name `finish`). */
const answerChannel = 'http.client.response.finish';

/** The measurement of each connection's latest request. A map entry per request would burden the garbage collector. */
const trials = new WeakMap<Socket, Trial>();
let isSubscribed = false;

/**
 * Listens for responses on a diagnostics channel, because a `response` listener would have to consume the response. The
 * process subscribes once, when outlier detection is first used.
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
    // Record the timeout now, because most programs then destroy the request with an error that hides the cause.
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
 * Whether the instance caused the error. The error code is not enough: Node also reports a reset when the caller
 * destroys a request.
 */
function isFault(error: Error, socket: Socket): boolean {
  const { name } = error.cause instanceof Error ? error.cause : error;
  return name === 'TimeoutError' || socket.readableEnded || socket.errored !== null;
}
