/** Validates the services in the configuration before the agent joins a cluster. */

import type { ServiceInput } from '../../registry/api.ts';
import type { RegistryLimits } from '../../registry/registry-options.ts';
import { resolveService } from '../../registry/service-options.ts';
import { reasonOf } from '../../system/read-text.ts';
import { configError } from './config-error.ts';
import { configKeys } from './config-keys.ts';
import { inKeys } from './in-keys.ts';

export interface ServicesSetting {
  readonly zone: string;
  readonly limits: RegistryLimits;
  /** The source that declared the services, for error messages. */
  readonly where: string;
}

/** @throws FolkmootError `ERR_OPTION`, naming the service and what is wrong with it. */
export function judgeServices(
  services: readonly ServiceInput[],
  { zone, limits, where }: ServicesSetting,
): void {
  const max = limits.servicesPerNodeMax;
  if (services.length > max) {
    throw configError(
      where,
      `${services.length} services are too many for one node: ${max} at most. Raise ${configKeys.registryServicesPerNodeMax.name}.`,
    );
  }
  // A placeholder: the address makes no difference to the validation.
  const setting = { zone, limits, nodeAddress: '127.0.0.1' };
  for (const [index, service] of services.entries()) {
    try {
      resolveService(service, setting);
    } catch (cause) {
      throw configError(`${where}: ${labelOf(service, index)}`, inKeys(reasonOf(cause)), cause);
    }
  }
  byId(services, where);
}

/**
 * The id or name of a service, for error messages. An invalid service may have neither, and is
 * numbered.
 */
function labelOf({ id, service }: Partial<ServiceInput>, index: number): string {
  return [id, service].find((text) => typeof text === 'string') ?? `number ${index + 1}`;
}

/** The services by their ids. @throws FolkmootError `ERR_OPTION` if two have the same id. */
export function byId(
  services: readonly ServiceInput[],
  where = 'services',
): ReadonlyMap<string, ServiceInput> {
  const wanted = new Map<string, ServiceInput>();
  for (const input of services) {
    const id = input.id ?? input.service;
    if (wanted.has(id)) {
      throw configError(where, `there are two of the id '${id}'. Give each an id of its own.`);
    }
    wanted.set(id, input);
  }
  return wanted;
}
