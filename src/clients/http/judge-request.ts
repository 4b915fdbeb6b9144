/** Reports the result and latency of a `node:http` request to the balancer, without affecting the request. */

import { errorMonitor } from 'node:events';
import type { ClientRequest } from 'node:http';
import type { Socket } from 'node:net';

import { resultOfStatus } from '../trial.ts';
import type { Trial } from '../trial.ts';
import { onStatus } from './response-head.ts';

/** Ends `trial` with the result of the request. */
export function judgeRequest(request: ClientRequest, socket: Socket, trial: Trial): void {
  onStatus(request, (status) => trial.end(resultOfStatus(status)));
  // Record the failure as soon as the timeout fires. Most programs then destroy the request. The resulting error would
  // look like a cancellation by the caller, and would not count as a failure.
  request.on('timeout', () => trial.end('failure'));
  request.on(errorMonitor, (error: Error) => {
    trial.end(isFault(error, socket) ? 'failure' : 'unknown');
  });
  request.on('close', () => trial.end('unknown'));
}

/**
 * Whether the error is the instance's fault. This function tests the socket's state instead of the error code. The code
 * `ECONNRESET` is ambiguous, because Node also reports it when the caller destroys the request.
 */
function isFault(error: Error, socket: Socket): boolean {
  const { name } = error.cause instanceof Error ? error.cause : error;
  return name === 'TimeoutError' || socket.readableEnded || socket.errored !== null;
}
