/** The answer of a program's own readiness route. */

import type { FolkmootNode } from '../node/api.ts';
import { internalsOf } from '../node/internals.ts';
import { lifetimesOf } from './lifetime.ts';
import type { ServingStatus } from './lifetime.ts';

export interface ReadinessAnswer {
  readonly isReady: boolean;
  readonly statusCode: 200 | 503;
  readonly status: ServingStatus;
}

/**
 * Whether a process should get requests: its node or registry knows the cluster, every server that it serves is
 * registered and healthy, and it is not stopping.
 *
 * @throws FolkmootError `ERR_OPTION` for what is neither a node nor a registry.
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
