/** Delays requests until the node knows its cluster. Before that time, the node's lists could be incomplete. */

import type { IncomingMessage } from 'node:http';

import { readinessOf } from '../../registry/serving/readiness.ts';
import { text } from './route-response.ts';
import type { RouteResponse } from './route-response.ts';
import type { ConsulCluster } from './cluster.ts';
import { consulHttpLimits } from './consul-http-limits.ts';
import { ConsulError } from './consul-request.ts';

const unready = 'Not ready: this node does not have the members and services of its cluster yet';

/**
 * Waits briefly for the registry to become ready.
 *
 * @throws ConsulError 503 if it is still not ready. Consul's clients keep their current data when they get a 503.
 */
export async function whenReady({ registry }: ConsulCluster): Promise<void> {
  if (registry.isReady) return;
  try {
    await registry.ready({ signal: AbortSignal.timeout(consulHttpLimits.readyMsMax) });
  } catch {
    throw new ConsulError(503, unready);
  }
}

/** Whether a request is for `/ready`. */
export function isProbe({ method, url = '' }: IncomingMessage): boolean {
  return (method === 'GET' || method === 'HEAD') && /^\/ready(?:\?|$)/.test(url);
}

/** Builds the response to a readiness probe at once, without waiting for the node to become ready. */
export function probeAnswer({ registry }: ConsulCluster): RouteResponse {
  const { statusCode, status } = readinessOf(registry);
  return text(statusCode, status);
}
