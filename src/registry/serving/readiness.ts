/** Computes the answer for a program's readiness probe. */

import type { FolkmootNode } from '../../node/api.ts';
import { internalsOf } from '../../node/internals.ts';
import { lifetimesOf } from './lifetime.ts';
import type { ServingStatus } from './lifetime.ts';

/** The result of `readinessOf`. */
export interface ReadinessAnswer {
  readonly isReady: boolean;
  /** The HTTP status to answer the probe with. */
  readonly statusCode: 200 | 503;
  /** `ready`, or the reason why the process is not ready. */
  readonly status: ServingStatus;
}

/**
 * Tells a readiness probe whether this process should get requests. For the process to be ready, `target.isReady` must
 * be true, and all servers from `serve` must be registered and healthy. A stopping process is never ready.
 *
 * @throws FolkmootError `ERR_OPTION` if `target` is neither a node nor a registry.
 * @example
 * ```ts
 * const probe = http.createServer((_, response) => {
 *   const { statusCode, status } = readinessOf(registry);
 *   response.writeHead(statusCode).end(status);
 * });
 * ```
 */
export function readinessOf(target: { readonly isReady: boolean }): ReadinessAnswer {
  const own = statusOf(target);
  const status = own === 'stopping' || target.isReady ? own : 'starting';
  return { isReady: status === 'ready', statusCode: status === 'ready' ? 200 : 503, status };
}

function statusOf(target: object): ServingStatus {
  const [lifetime] = lifetimesOf(target);
  if (lifetime !== undefined) return lifetime.status;
  const { openRegistry } = internalsOf(target);
  if (openRegistry !== undefined) return readinessOf(openRegistry as { isReady: boolean }).status;
  const { state } = target as FolkmootNode;
  return state === 'alive' || state === 'restarting' ? 'ready' : 'stopping';
}
