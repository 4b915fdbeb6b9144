/** Records of services for tests, with the defaults that a registration has. */

import type { ServiceRecord } from '../../../src/model/services/service.ts';
import { registryDefaults } from '../../../src/registry/options/registry-options.ts';
import { resolveService } from '../../../src/registry/options/service-options.ts';

export function recordOf(service: string, changes: Partial<ServiceRecord> = {}): ServiceRecord {
  const setting = { zone: '', limits: registryDefaults.limits, nodeAddress: '127.0.0.1' };
  const { record } = resolveService({ service, port: 80 }, setting);
  return { ...record, checks: [], ...changes };
}
