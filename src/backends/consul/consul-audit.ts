/** Compares the services in a Consul agent or catalog with the services that a registry has registered. */

import { isDeepStrictEqual } from 'node:util';

import type { Entry, Wanted } from '../backend.ts';
import { aliveCheckId, idIn, maintenanceCheckId } from './consul-ids.ts';
import type { ConsulCheck, ConsulInstance, ConsulRegistration } from './consul-layout.ts';
import { readMeta } from './consul-meta.ts';

type Service = ConsulInstance['Service'];

export interface ServiceCheck extends ConsulCheck {
  readonly ServiceID: string;
}

/** The services and checks that Consul has for one node. */
export interface Found {
  readonly services: readonly Service[];
  readonly checks: readonly ServiceCheck[];
}

/**
 * Returns the Consul ids of the services that this registry wrote but no longer offers. Services from an earlier
 * registry with the same name also count, if that registry started before `ownedSince`.
 */
export function straysOf(
  { services }: Found,
  { node, epoch, has }: Wanted,
  ownedSince: number,
): readonly string[] {
  return services
    .filter((service) => {
      const id = idIn(service.ID, node);
      const writtenIn = epochOf(service, node);
      const isOwned = writtenIn === epoch || (writtenIn > 0 && writtenIn < ownedSince);
      return id !== undefined && isOwned && !has(id);
    })
    .map(({ ID }) => ID);
}

/** Returns the entries that are missing in Consul or that differ from `registrationOf(entry)`. */
export function wrongEntries(
  found: Found,
  { node, epoch, entries }: Wanted,
  registrationOf: (entry: Entry) => ConsulRegistration,
): readonly Entry[] {
  const services = new Map(found.services.map((service) => [service.ID, service]));
  const checks = new Map<string, ServiceCheck[]>(found.services.map(({ ID }) => [ID, []]));
  for (const check of found.checks) checks.get(check.ServiceID)?.push(check);
  return entries.filter((entry) => {
    const wanted = registrationOf(entry);
    const service = services.get(wanted.id);
    if (service === undefined) return true;
    if (epochOf(service, node) > epoch) return false;
    return !isSameService(wanted, service) || !areSameChecks(wanted, checks.get(wanted.id) ?? []);
  });
}

/** Returns the start time of the registry named `node`, if that registry wrote the service. Otherwise returns 0. */
function epochOf({ Meta }: Service, node: string): number {
  const { own } = readMeta(Meta ?? {});
  return own.get('node') === node ? Number(own.get('epoch')) : 0;
}

function isSameService({ body }: ConsulRegistration, found: Service): boolean {
  const { Name, Address, Port, Tags, Meta, Weights } = body;
  const TaggedAddresses = body.TaggedAddresses ?? {};
  const mayOverride = body.EnableTagOverride === true;
  // Ignore the tagged addresses that Consul adds by itself.
  const tagged = Object.entries(found.TaggedAddresses ?? {}).filter(
    ([name]) => Object.hasOwn(TaggedAddresses, name) || !/^[lw]an_ipv[46]$/.test(name),
  );
  return (
    isDeepStrictEqual([found.Service, found.Address, found.Port ?? 0], [Name, Address, Port]) &&
    isDeepStrictEqual([found.Meta, found.Weights], [Meta, Weights]) &&
    isDeepStrictEqual(Object.fromEntries(tagged), TaggedAddresses) &&
    (found.EnableTagOverride === true) === mayOverride &&
    (mayOverride || isDeepStrictEqual(found.Tags ?? [], Tags))
  );
}

/** Whether Folkmoot has written this check. An operator can add other checks, for example with `consul maint`. */
export function isWrittenCheck(id: string, { CheckID, Type }: ConsulCheck): boolean {
  if (CheckID === maintenanceCheckId(id)) return Type !== 'maintenance';
  return CheckID === aliveCheckId(id) || CheckID.startsWith(`${id}/check/`);
}

/** Returns the checks to write. Folkmoot's maintenance check must not replace an operator's, which has the same id. */
export function checksToWrite(
  { id, body }: ConsulRegistration,
  found: readonly ConsulCheck[],
): ConsulRegistration['body']['Checks'] {
  const others = new Set(
    found.filter((check) => !isWrittenCheck(id, check)).map(({ CheckID }) => CheckID),
  );
  return body.Checks.filter(({ CheckID }) => !others.has(CheckID));
}

/** Whether Consul has the expected checks. Ignores the checks that an operator added. */
function areSameChecks(registration: ConsulRegistration, found: readonly ServiceCheck[]): boolean {
  const { id } = registration;
  const wanted = new Map(checksToWrite(registration, found).map((check) => [check.CheckID, check]));
  const written = found.filter((check) => isWrittenCheck(id, check));
  return (
    written.length === wanted.size &&
    written.every(({ CheckID, Status, Notes }) => {
      const check = wanted.get(CheckID);
      // Skip the TTL check that shows whether the process is alive. Its status depends only on the renewals.
      if (CheckID === aliveCheckId(id)) return true;
      return check?.Status === Status && (check.Notes ?? '') === Notes;
    })
  );
}
