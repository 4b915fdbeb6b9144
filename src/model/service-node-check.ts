/**
 * `nodeHealth` is stored and sent as one more check of each service, so that readers that do not know it,
 * such as releases before 0.3.0, also take a service out whose node is critical.
 */

import type { CheckSummary, ServiceRecord } from './service.ts';

/** The name and the kind of that check. */
const nodeCheck = 'node';

/** The checks of a record as they are written. */
export function writtenChecks({
  checks,
  nodeHealth,
}: Pick<ServiceRecord, 'checks' | 'nodeHealth'>): readonly CheckSummary[] {
  if (nodeHealth === undefined) return checks;
  // A service may have a check of this name itself.
  let name: string = nodeCheck;
  while (checks.some((check) => check.name === name)) name = `_${name}`;
  return [...checks, { name, status: nodeHealth, kind: nodeCheck }];
}

/** Whether a check that was read is the one that stands for `nodeHealth`. */
export function isOfNode({ kind }: Pick<CheckSummary, 'kind'>): boolean {
  return kind === nodeCheck;
}

/** The record that was written with these checks. */
export function withNodeHealth(read: ServiceRecord): ServiceRecord {
  const ofNode = read.checks.find(isOfNode);
  if (ofNode === undefined || ofNode.status === 'passing') return read;
  const checks = read.checks.filter((check) => check !== ofNode);
  return { ...read, checks, nodeHealth: ofNode.status };
}
