/**
 * Encodes the field `nodeHealth` as an extra pseudo-check of each service. The field holds the status of the node's own
 * health checks. Releases before 0.3.0 do not know the field, but they read the pseudo-check as a normal health check.
 * So those releases also avoid the services of a critical node.
 */

import type { CheckSummary, ServiceRecord } from './service.ts';

/** The `name` and the `kind` of the pseudo-check that transports the field `nodeHealth`. */
const nodeCheck = 'node';

/** Returns the health checks to encode for a service. If `nodeHealth` is set, the result includes the pseudo-check. */
export function writtenChecks({
  checks,
  nodeHealth,
}: Pick<ServiceRecord, 'checks' | 'nodeHealth'>): readonly CheckSummary[] {
  if (nodeHealth === undefined) return checks;
  // The service may already have a check with this name, so find a free name.
  let name: string = nodeCheck;
  while (checks.some((check) => check.name === name)) name = `_${name}`;
  return [...checks, { name, status: nodeHealth, kind: nodeCheck }];
}

/** Whether a decoded health check is the pseudo-check that carries the field `nodeHealth`. */
export function isOfNode({ kind }: Pick<CheckSummary, 'kind'>): boolean {
  return kind === nodeCheck;
}

/** Converts the pseudo-check of a decoded service record back into the field `nodeHealth`. */
export function withNodeHealth(read: ServiceRecord): ServiceRecord {
  const ofNode = read.checks.find(isOfNode);
  if (ofNode === undefined || ofNode.status === 'passing') return read;
  const checks = read.checks.filter((check) => check !== ofNode);
  return { ...read, checks, nodeHealth: ofNode.status };
}
