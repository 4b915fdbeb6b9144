/** Validates the settings of an agent's DNS server: its address and its domains. */

import { resolveZone, zoneOptions } from '../../ports/dns/dns-options.ts';
import type { DnsZoneOptions } from '../../ports/dns/dns-options.ts';
import type { ZoneOptions } from '../../ports/dns/zone.ts';
import type { Address } from '../../model/addresses/address.ts';
import type { MergedConfig } from './config-source.ts';
import { optionsOf, whole } from './resolve-options.ts';

export interface DnsPlan {
  readonly listen: Address;
  readonly zone: ZoneOptions;
}

/** @throws FolkmootError `ERR_OPTION`, naming the file, variable or flag that has the invalid value. */
export function resolveDns(merged: MergedConfig, listen: Address | undefined): DnsPlan | undefined {
  const zone = resolveDnsZone(merged);
  return listen === undefined ? undefined : { listen, zone };
}

/** @throws FolkmootError `ERR_OPTION` */
export function resolveDnsZone(merged: MergedConfig): ZoneOptions {
  const ttlMs = whole(merged, 'dnsTtlMs');
  // TTLs in DNS are whole seconds.
  const ttl = ttlMs === undefined ? {} : { ttlSeconds: Math.ceil(ttlMs / 1_000) };
  return resolveZone(optionsOf<DnsZoneOptions>(merged, zoneOptions, ttl));
}
