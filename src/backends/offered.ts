/** Which instances stand in layouts of others, whose readers know no checks, modes or weights. */

import type { ServiceRecord } from '../model/service.ts';
import { recordStatus, weightOf } from '../model/service.ts';

/** Whether an instance takes requests, and can be reached. */
export function isOffered(record: ServiceRecord): boolean {
  const { mode, port } = record;
  const status = recordStatus(record);
  return (
    mode === 'serving' && port > 0 && status !== 'critical' && weightOf({ ...record, status }) > 0
  );
}
