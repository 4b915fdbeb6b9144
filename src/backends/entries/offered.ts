/**
 * Decides which instances are published for gRPC and Curator clients. These clients know nothing of checks, modes or
 * weights, so they send requests to every published instance. Therefore only usable instances are published.
 */

import type { ServiceRecord } from '../../model/services/service.ts';
import { recordStatus, weightOf } from '../../model/services/service.ts';

/** Whether an instance accepts requests and has a port. */
export function isOffered(record: ServiceRecord): boolean {
  const weight = weightOf({ ...record, status: recordStatus(record) });
  return isHealthy(record) && record.port > 0 && weight > 0;
}

/** Whether readers that use Folkmoot resolve an instance. */
export function isHealthy(record: ServiceRecord): boolean {
  return record.mode === 'serving' && recordStatus(record) !== 'critical';
}
