/** The public exports of `folkmoot/metrics`: the metrics of a node for Prometheus. */

import type { FolkmootNode } from '../../node/api.ts';
import { internalsOf } from '../../node/internals.ts';
import { optionError } from '../../node/options/option-values.ts';
import { acceptedFormat } from './accepted-format.ts';
import { metricsOf } from './node-metrics.ts';
import { collectInto } from './prometheus-client.ts';
import type { PromRegistry } from './prometheus-client.ts';
import { contentTypes, textOf } from './text-format.ts';

/** The body and the content type of a response to Prometheus. */
export interface MetricsText {
  readonly contentType: string;
  readonly text: string;
}

/**
 * Returns the current metrics of a node as text, in Prometheus's format by default. Pass the request's `Accept` header
 * as `accept`. If that header prefers OpenMetrics, the text is in the OpenMetrics format.
 *
 * @throws FolkmootError `ERR_OPTION` if `node` is not a node.
 * @example
 * ```ts
 * const metrics = http.createServer((request, response) => {
 *   metricsText(node, request.headers.accept).then(
 *     ({ contentType, text }) => response.setHeader('content-type', contentType).end(text),
 *     () => response.writeHead(503).end(),
 *   );
 * });
 * ```
 */
export async function metricsText(node: FolkmootNode, accept?: string): Promise<MetricsText> {
  const metrics = metricsOf(node);
  const format = acceptedFormat(accept);
  return { contentType: contentTypes[format], text: textOf(await metrics.read(), format) };
}

/**
 * Adds the metrics of a node to a registry of `@prometheus-io/client`. The registry reads the metrics at each scrape.
 * They replace the metrics of a node that has ended.
 *
 * @throws FolkmootError `ERR_OPTION` if `node` is not a node, or if `register` is not a registry.
 * @example
 * ```ts
 * import { register } from '@prometheus-io/client';
 *
 * registerMetrics(node, register);
 * ```
 */
export function registerMetrics(node: FolkmootNode, register: PromRegistry): void {
  if (typeof register?.registerMetric !== 'function') {
    throw optionError('register', register, 'Give a Registry of @prometheus-io/client.');
  }
  collectInto(register, metricsOf(node), internalsOf(node).idSuffix !== undefined);
}

export type { PromRegistry };
