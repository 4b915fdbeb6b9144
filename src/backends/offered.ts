/**
 * Decides which instances are published for gRPC and Curator clients. These clients know nothing of checks, modes or
 * weights, so they send requests to every published instance. Therefore only usable instances are published.
 */

import type { ServiceRecord } from '../model/service.ts';
import { recordStatus, weightOf } from '../model/service.ts';

/** Whether an instance accepts requests and has a port. */
export function isOffered(record: ServiceRecord): boolean {
  const { mode, port } = record;
  const status = recordStatus(record);
  return (
    mode === 'serving' && port > 0 && status !== 'critical' && weightOf({ ...record, status }) > 0
  );
}
