/** Announces a request of Node's HTTP client to a service, without taking part in it. */

import { errorMonitor } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';

import { requestInfo, requestOutcome } from '../request-operation.ts';
import type { ServiceHost } from '../service-host.ts';
import { beginOperation } from '../../system/operations.ts';

/** Sends the request. `target`: `undefined` if it is for another host, which is not announced. */
export function observeRequest(
  request: ClientRequest,
  target: ServiceHost | undefined,
  send: () => void,
): void {
  const operation =
    target === undefined ? undefined : beginOperation(() => requestInfo(request.method, target));
  if (operation === undefined) {
    send();
    return;
  }
  let error: Error | undefined;
  let peer: { readonly address: string; readonly port: number } | undefined;
  request.once('socket', ({ remoteAddress: address, remotePort: port }) => {
    if (address !== undefined && port !== undefined) peer = { address, port };
  });
  // Another listener for `error` would keep Node from throwing one that the user does not handle.
  request.once(errorMonitor, (reason: Error) => {
    error = reason;
  });
  request.once('close', () => {
    // A listener for `response` would have to read the response. Node keeps it here, though its types lack it.
    const { res } = request as ClientRequest & { readonly res?: IncomingMessage | null };
    operation.end(requestOutcome({ error, status: res?.statusCode, peer }));
  });
  operation.run(send);
}
