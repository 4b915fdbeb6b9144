/** The options of a DNS server: which names it answers for, and how long its answers are valid. */

import { parseInteger } from '../../model/parse-option.ts';
import { optionError } from '../../node/options/option-values.ts';
import { dnsDefaults, ttlSecondsMax } from './dns-limits.ts';
import type { ZoneOptions } from './zone.ts';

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

/** @throws FolkmootError `ERR_OPTION` */
export function resolveZone(options: DnsZoneOptions): ZoneOptions {
  const { domains, datacenter, ttlSeconds } = { ...dnsDefaults, ...options };
  if (!Array.isArray(domains) || domains.length === 0) {
    throw optionError('domains', domains, "Give an array such as ['folkmoot', 'consul'].");
  }
  return {
    domains: domains.map(parseDomain),
    datacenter: parseDatacenter(datacenter),
    ttl: parseInteger('ttlSeconds', ttlSeconds, { min: 0, max: ttlSecondsMax }),
  };
}

function parseDomain(text: unknown): string {
  const name = typeof text === 'string' ? text.replace(/\.$/, '').toLowerCase() : '';
  if (name.length <= 100 && name.split('.').every((each) => label.test(each))) return name;
  throw optionError('domains', text, "Give names such as 'consul' or 'servers.example.com'.");
}

function parseDatacenter(text: unknown): string {
  if (typeof text === 'string' && label.test(text)) return text.toLowerCase();
  throw optionError('datacenter', text, "Give a word such as 'dc1'.");
}
