/** Validates the part that an agent takes in the registry. */

import { join } from 'node:path';

import type { ServiceInput } from '../../registry/api.ts';
import { parseZone, registryDefaults } from '../../registry/registry-options.ts';
import type { RegistryLimits } from '../../registry/registry-options.ts';
import type { AgentConfig } from './agent-config.ts';
import { named } from './config-error.ts';
import type { MergedConfig } from './config-source.ts';
import { judgeServices } from './judge-services.ts';
import { registryLimitName, registryLimits } from './limit-keys.ts';
import { wholes } from './resolve-numbers.ts';

export interface RegistryPlan {
  readonly zone: string;
  readonly services: readonly ServiceInput[];
  readonly limits: RegistryLimits;
  /** The file that keeps what clients have registered; `undefined`: it is lost at a restart. */
  readonly stateFile: string | undefined;
}

/** @throws FolkmootError `ERR_OPTION`, naming the source of the wrong value. */
export function resolveRegistry(
  merged: MergedConfig,
  warnings: string[],
): RegistryPlan | undefined {
  const { registry, services = [], dnsAddr, httpAddr } = merged.config;
  const zone = named(merged, 'zone', () => parseZone('zone', merged.config.zone ?? ''));
  const keys = registryLimits.map((limit) => [limit, registryLimitName(limit)] as const);
  const limits = { ...registryDefaults.limits, ...wholes(merged, keys) };
  judgeServices(services, { zone, limits, where: merged.origin('services') });
  const isWanted = zone !== '' || services.length > 0 || (dnsAddr ?? httpAddr) !== undefined;
  if (registry ?? isWanted)
    return { zone, services, limits, stateFile: stateFileOf(merged.config) };
  if (services.length > 0) {
    warnings.push(`The services are not registered: ${merged.origin('registry')} is false.`);
  }
  return undefined;
}

/** Beside a snapshot the file is named after it, because agents may keep theirs in one folder. */
function stateFileOf({ dataDir, snapshotPath }: AgentConfig): string | undefined {
  if (dataDir !== undefined) return join(dataDir, 'services.json');
  return snapshotPath === undefined ? undefined : `${snapshotPath}.services`;
}
