/** Reports the result and latency of a `node:http` request to outlier detection, without affecting the request. */

import { subscribe } from 'node:diagnostics_channel';
import { errorMonitor } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

import type { Trial } from '../outlier-detector.ts';

/** The diagnostics channel for HTTP responses. Despite its name, the channel fires when the headers arrive. */
const answerChannel = 'http.client.response.finish';

/** Maps each socket to the measurement of its latest request. Using requests as keys would create more garbage. */
const trials = new WeakMap<Socket, Trial>();
let isSubscribed = false;

/**
 * Subscribes to all HTTP responses, once per process. Uses a diagnostics channel instead of a `response` listener. With
 * such a listener, Node would stop discarding the responses that nobody reads.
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
    // Record the failure as soon as the timeout fires. Most programs then destroy the request. The resulting error
    // would look like a cancellation by the caller, and would not count as a failure.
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
 * Whether the error is the instance's fault. This function tests the socket's state instead of the error code. The code
 * `ECONNRESET` is ambiguous, because Node also reports it when the caller destroys the request.
 */
function isFault(error: Error, socket: Socket): boolean {
  const { name } = error.cause instanceof Error ? error.cause : error;
  return name === 'TimeoutError' || socket.readableEnded || socket.errored !== null;
}
