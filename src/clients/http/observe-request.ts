/** Reports a `node:http` request to tracers and other observers, without affecting the request. */

import { errorMonitor } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';

import { requestInfo, requestOutcome } from '../request-operation.ts';
import type { ServiceHost } from '../service-host.ts';
import { beginOperation } from '../../system/operations.ts';

/** Calls `send`, and reports the request to tracers and other observers, if any are subscribed. */
export function observeRequest(
  request: ClientRequest,
  target: ServiceHost,
  send: () => void,
): void {
  const operation = beginOperation(() => requestInfo(request.method, target));
  if (operation === undefined) {
    send();
    return;
  }
  let error: Error | undefined;
  let peer: { readonly address: string; readonly port: number } | undefined;
  request.once('socket', ({ remoteAddress: address, remotePort: port }) => {
    if (address !== undefined && port !== undefined) peer = { address, port };
  });
  // Use `errorMonitor`, which only observes errors. An `error` listener would count as handling the error. Node would
  // then not throw an error that the user has left unhandled.
  request.once(errorMonitor, (reason: Error) => {
    error = reason;
  });
  request.once('close', () => {
    // Read the response from Node's undeclared property `res`. Do not add a `response` listener. With such a listener,
    // Node would stop discarding a response that nobody reads.
    const { res } = request as ClientRequest & { readonly res?: IncomingMessage | null };
    operation.end(requestOutcome({ error, status: res?.statusCode, peer }));
  });
  operation.run(send);
}
