/** Validates the settings of an agent's DNS server: its address and its domains. */

import { dnsDefaults } from '../../ports/dns/dns-limits.ts';
import { resolveZone } from '../../ports/dns/dns-options.ts';
import type { ZoneOptions } from '../../ports/dns/zone.ts';
import type { Address } from '../../model/address.ts';
import { named } from './config-error.ts';
import type { MergedConfig } from './config-source.ts';
import { whole } from './resolve-numbers.ts';

export interface DnsPlan {
  readonly listen: Address;
  readonly zone: ZoneOptions;
}

/** @throws FolkmootError `ERR_OPTION`, naming the file, variable or flag that has the invalid value. */
export function resolveDns(merged: MergedConfig, listen: Address | undefined): DnsPlan | undefined {
  const { dnsDomain: domains, datacenter } = merged.config;
  const ttlMs = whole(merged, 'dnsTtlMs');
  const judged = {
    ...named(merged, 'dnsDomain', () => resolveZone({ ...(domains && { domains }) })),
    ...named(merged, 'datacenter', () => datacenterOf(datacenter)),
    // TTLs in DNS are whole seconds.
    ttl: ttlMs === undefined ? dnsDefaults.ttlSeconds : Math.ceil(ttlMs / 1_000),
  };
  return listen === undefined ? undefined : { listen, zone: judged };
}

/** @throws FolkmootError `ERR_OPTION` */
export function datacenterOf(datacenter: string = dnsDefaults.datacenter): {
  readonly datacenter: string;
} {
  return { datacenter: resolveZone({ datacenter }).datacenter };
}
