/** Validates the part that an agent takes in the registry. */

import { devNull } from 'node:os';
import { join } from 'node:path';

import { parseZone, registryDefaults } from '../../registry/registry-options.ts';
import type { RegistryLimits } from '../../registry/registry-options.ts';
import { named } from './config-error.ts';
import type { MergedConfig } from './config-source.ts';
import { judgeDeclarations } from './judge-services.ts';
import type { Declarations } from './judge-services.ts';
import { registryLimitName, registryLimits } from './limit-keys.ts';
import { wholes } from './resolve-numbers.ts';

/** Where an agent keeps what clients have registered. */
export interface StatePlace {
  readonly path: string;
  /** The source of `data_dir`; `undefined` for a file beside the snapshot. */
  readonly dataDirOrigin: string | undefined;
}

export interface RegistryPlan extends Declarations {
  readonly zone: string;
  readonly limits: RegistryLimits;
  /** Whether clients may have scripts run. */
  readonly scriptChecks: boolean;
  /** `undefined`: what clients register is lost at a restart. */
  readonly state: StatePlace | undefined;
}

/** @throws FolkmootError `ERR_OPTION`, naming the source of the wrong value. */
export function resolveRegistry(
  merged: MergedConfig,
  warnings: string[],
): RegistryPlan | undefined {
  const { registry, dnsAddr, httpAddr, enableScriptChecks } = merged.config;
  const zone = named(merged, 'zone', () => parseZone('zone', merged.config.zone ?? ''));
  const keys = registryLimits.map((limit) => [limit, registryLimitName(limit)] as const);
  const limits = { ...registryDefaults.limits, ...wholes(merged, keys) };
  const declarations = judgeDeclarations(merged, { zone, limits });
  const hasAny = declarations.services.length + declarations.nodeChecks.length > 0;
  if (registry ?? (zone !== '' || hasAny || (dnsAddr ?? httpAddr) !== undefined)) {
    const scriptChecks = enableScriptChecks === true;
    return { ...declarations, zone, limits, scriptChecks, state: statePlace(merged) };
  }
  if (hasAny) {
    warnings.push(`The services are not registered: ${merged.origin('registry')} is false.`);
  }
  return undefined;
}

/**
 * The name does not end in `.json`, because the folder may hold the configuration too. Beside a
 * snapshot the file is named after it, because several agents may keep theirs in one folder.
 */
function statePlace({ config, origin }: MergedConfig): StatePlace | undefined {
  const { dataDir, snapshotPath } = config;
  if (dataDir !== undefined) {
    return { path: join(dataDir, 'registrations'), dataDirOrigin: origin('dataDir') };
  }
  if (snapshotPath === undefined || snapshotPath === devNull) return undefined;
  return { path: `${snapshotPath}.registrations`, dataDirOrigin: undefined };
}
