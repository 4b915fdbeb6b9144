/**
 * Decides which instances are published for gRPC and Curator clients. Only usable instances are published, because
 * these clients know nothing of checks, modes or weights.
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
