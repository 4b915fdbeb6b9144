/**
 * Encodes the field `nodeHealth` (the status of the node's own health checks) as one extra check of each service.
 * Releases before 0.3.0 do not know that field. The extra check makes them stop using the services of a critical node.
 */

import type { CheckSummary, ServiceRecord } from './service.ts';

/** The value of both `name` and `kind` in the extra health check that carries `nodeHealth`. */
const nodeCheck = 'node';

/** Returns the health checks to encode for a service record: its own, plus one extra that carries `nodeHealth`. */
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

/** Whether a decoded health check is the extra one that only carries the field `nodeHealth`. */
export function isOfNode({ kind }: Pick<CheckSummary, 'kind'>): boolean {
  return kind === nodeCheck;
}

/** Restores the field `nodeHealth` of a decoded service record from the extra health check that carried it. */
export function withNodeHealth(read: ServiceRecord): ServiceRecord {
  const ofNode = read.checks.find(isOfNode);
  if (ofNode === undefined || ofNode.status === 'passing') return read;
  const checks = read.checks.filter((check) => check !== ofNode);
  return { ...read, checks, nodeHealth: ofNode.status };
}
