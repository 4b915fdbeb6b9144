/**
 * Encodes and decodes the field `nodeHealth`, which holds the status of the node's own health checks. On the wire and
 * in the stores, the field is an extra health check of each service.
 */

import type { CheckSummary, ServiceRecord } from './service.ts';

/** The `name` and the `kind` of the extra health check that encodes the field `nodeHealth`. */
const nodeCheck = 'node';

/** Returns the health checks to encode for a service. If `nodeHealth` is set, adds an extra check for that field. */
export function writtenChecks({
  checks,
  nodeHealth,
}: Pick<ServiceRecord, 'checks' | 'nodeHealth'>): readonly CheckSummary[] {
  if (nodeHealth === undefined) return checks;
  // The extra check needs a unique name. The service might already have a check named `node`.
  let name: string = nodeCheck;
  while (checks.some((check) => check.name === name)) name = `_${name}`;
  return [...checks, { name, status: nodeHealth, kind: nodeCheck }];
}

/** Whether a decoded health check is the extra check that encodes the field `nodeHealth`. */
export function isOfNode({ kind }: Pick<CheckSummary, 'kind'>): boolean {
  return kind === nodeCheck;
}

/** Decodes the field `nodeHealth` from the extra health check. Returns the record without that check. */
export function withNodeHealth(read: ServiceRecord): ServiceRecord {
  const ofNode = read.checks.find(isOfNode);
  if (ofNode === undefined || ofNode.status === 'passing') return read;
  const checks = read.checks.filter((check) => check !== ofNode);
  return { ...read, checks, nodeHealth: ofNode.status };
}
