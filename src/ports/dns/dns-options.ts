/** The options of a DNS server: which names it answers for, and how long its answers are valid. */

import { optionError } from '../../options/option-error.ts';
import { integer, matching, readOptions } from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import { dnsDefaults, ttlSecondsMax } from './dns-limits.ts';
import type { ZoneOptions } from './zone.ts';

/** The names that the DNS server answers, and how long its answers may be cached. */
export interface DnsZoneOptions {
  /** The domains that the server answers for, such as `consul`. Default `['folkmoot']`. */
  readonly domains?: readonly string[];
  /**
   * The name that Consul's clients use for the whole cluster, as in `web.service.dc1.consul`. To select only one zone,
   * a client uses the zone's name instead. Default `dc1`.
   */
  readonly datacenter?: string;
  /** How long resolvers may cache an answer, in seconds. Default 1. */
  readonly ttlSeconds?: number;
}

const label = /^[a-z\d_](?:[\w-]{0,61}[a-z\d_])?$/i;

export const zoneOptions = {
  domains: {
    kind: 'texts',
    initial: dnsDefaults.domains,
    parse: parseDomains,
    agent: {
      key: 'dns_domain',
      flag: 'dns-domain',
      initial: dnsDefaults.domains.join(),
      help: 'domain of the DNS names',
    },
  },
  datacenter: {
    kind: 'text',
    initial: dnsDefaults.datacenter,
    parse: matching(label, "Give a word such as 'dc1'."),
    agent: {
      key: 'datacenter',
      flag: 'datacenter',
      help: 'datacenter name that DNS and HTTP clients see',
    },
  },
  ttlSeconds: integer(dnsDefaults.ttlSeconds, { min: 0, max: ttlSecondsMax }),
} as const satisfies OptionTable<DnsZoneOptions>;

/** @throws FolkmootError `ERR_OPTION` */
export function resolveZone(options: DnsZoneOptions): ZoneOptions {
  const { datacenter, ttlSeconds, ...others } = readOptions(zoneOptions, options);
  return { ...others, datacenter: datacenter.toLowerCase(), ttl: ttlSeconds };
}

function parseDomains(option: string, domains: unknown): readonly string[] {
  if (!Array.isArray(domains) || domains.length === 0) {
    throw optionError(option, domains, "Give an array such as ['folkmoot', 'consul'].");
  }
  return domains.map((text: unknown) => {
    const name = typeof text === 'string' ? text.replace(/\.$/, '').toLowerCase() : '';
    if (name.length <= 100 && name.split('.').every((each) => label.test(each))) return name;
    throw optionError(option, text, "Give names such as 'consul' or 'servers.example.com'.");
  });
}
