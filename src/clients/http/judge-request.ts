/** Notes whether an instance answers a request of Node's HTTP client, and how fast, without taking part in it. */

import { subscribe } from 'node:diagnostics_channel';
import { errorMonitor } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

import type { Trial } from '../outlier-detector.ts';

/** Node publishes here when the head of a response has come, in spite of the name. */
const answerChannel = 'http.client.response.finish';

const trials = new WeakMap<ClientRequest, Trial>();
let isSubscribed = false;

/**
 * A listener for `response` would have to read the response, so this uses Node's diagnostics. It subscribes
 * once for the process, and only when a client compares its instances.
 */
function followAnswers(): void {
  if (isSubscribed) return;
  isSubscribed = true;
  subscribe(answerChannel, (message) => {
    const { request, response } = message as {
      readonly request: ClientRequest;
      readonly response: IncomingMessage;
    };
    trials.get(request)?.end((response.statusCode ?? 0) >= 500 ? 'failure' : 'success');
  });
}

/** `begin` is called when the request gets a connection; `undefined`: that leads to no instance. */
export function judgeRequest(
  request: ClientRequest,
  begin: (socket: Socket) => Trial | undefined,
): void {
  followAnswers();
  request.once('socket', (socket) => {
    const trial = begin(socket);
    if (trial === undefined) return;
    trials.set(request, trial);
    // Most programs then destroy the request, with an error that does not say why.
    request.once('timeout', () => {
      trial.end('failure');
    });
    request.once(errorMonitor, (error: Error) => {
      trial.end(isFault(error, socket) ? 'failure' : 'unknown');
    });
    request.once('close', () => {
      trial.end('unknown');
    });
  });
}

/** Whether the instance is at fault. When its caller destroys a request, Node reports a reset as well. */
function isFault(error: Error, socket: Socket): boolean {
  const { name } = error.cause instanceof Error ? error.cause : error;
  return name === 'TimeoutError' || socket.readableEnded || socket.errored !== null;
}
