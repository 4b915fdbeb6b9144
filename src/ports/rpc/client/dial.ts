/** Opens a socket to an agent's RPC port. If that fails, the error explains why. */

import { connect } from 'node:net';
import type { Socket } from 'node:net';
import util from 'node:util';

import { isAggregateError, isError } from '../../../utils/realms.ts';
import { FolkmootError } from '../../../model/error.ts';
import { rpcLimits } from '../limits.ts';

/** The address of an agent's RPC port. `host` may be a name, which is resolved for each connection. */
export interface RpcAddress {
  readonly host: string;
  readonly port: number;
}

/** Connects to an agent. The returned socket already has an `error` listener, so the caller need not add one. */
export function dial(address: RpcAddress, signal: AbortSignal): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({
      ...address,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: rpcLimits.keepAliveMs,
    });
    const onAbort = (): void => {
      socket.destroy();
      reject(signal.reason);
    };
    signal.addEventListener('abort', onAbort, { once: true });
    socket.on('error', (cause) => {
      signal.removeEventListener('abort', onAbort);
      reject(connectionError(address, reasonOf(cause), cause));
    });
    socket.once('connect', () => {
      signal.removeEventListener('abort', onAbort);
      resolve(socket);
    });
    if (signal.aborted) onAbort();
  });
}

export function connectionError(
  { host, port }: RpcAddress,
  reason: string,
  cause?: unknown,
  remedy = 'Check that an agent runs there, and that this is its RPC port (7373 by default).',
): FolkmootError {
  const address = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
  const text = `The RPC port of the agent at ${address}: ${reason}. ${remedy}`;
  return new FolkmootError('ERR_RPC_CONNECTION', text, { address, reason }, { cause });
}

/**
 * Returns the error message plus the system's description, such as `connection refused`. Scripts that were written for
 * Serf look for that description. If several addresses of a host failed, only the first error is used.
 */
function reasonOf(error: Error & { readonly errno?: number }): string {
  if (isAggregateError(error) && isError(error.errors[0])) {
    return reasonOf(error.errors[0]);
  }
  // Deno and Bun might lack `getSystemErrorMap`.
  const [, words] = util.getSystemErrorMap?.().get(error.errno ?? 0) ?? [];
  return words === undefined ? error.message : `${error.message} (${words})`;
}
