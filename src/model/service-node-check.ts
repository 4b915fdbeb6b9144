/**
 * Encodes `nodeHealth` (the status of the node's own checks) as one extra check of each service. Releases before 0.3.0
 * do not know the field. The extra check makes them, too, stop using the services of a critical node.
 */

import type { CheckSummary, ServiceRecord } from './service.ts';

/** The name and the kind of the extra check. */
const nodeCheck = 'node';

/** The checks to encode for a record, including the extra check for `nodeHealth`. */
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

/** Whether a decoded check is the extra check for `nodeHealth`. */
export function isOfNode({ kind }: Pick<CheckSummary, 'kind'>): boolean {
  return kind === nodeCheck;
}

/** Turns the extra check of a decoded record back into `nodeHealth`. */
export function withNodeHealth(read: ServiceRecord): ServiceRecord {
  const ofNode = read.checks.find(isOfNode);
  if (ofNode === undefined || ofNode.status === 'passing') return read;
  const checks = read.checks.filter((check) => check !== ofNode);
  return { ...read, checks, nodeHealth: ofNode.status };
}
