/** The metrics of the node, for Prometheus. */

import { metricsText } from '../../diagnostics/metrics/index.ts';
import type { FolkmootNode } from '../../node/api.ts';
import { RouteResponse } from './route-response.ts';
import { ConsulError } from './consul-request.ts';

/** Builds the response with the node's metrics. `accept` is the `Accept` header, which selects the format. */
export async function metricsResponse(node: FolkmootNode, accept?: string): Promise<RouteResponse> {
  const { contentType, text } = await metricsText(node, accept);
  return new RouteResponse(200, text, { 'Content-Type': contentType });
}

/** @throws ConsulError 501 unless the client asks for `?format=prometheus`. */
export async function consulMetrics(
  node: FolkmootNode,
  query: URLSearchParams,
): Promise<RouteResponse> {
  if (query.get('format') === 'prometheus') return metricsResponse(node);
  throw new ConsulError(
    501,
    'Folkmoot has metrics in the format of Prometheus only: ask with ?format=prometheus',
  );
}
