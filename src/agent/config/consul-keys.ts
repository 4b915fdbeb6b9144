/**
 * The keys for the ports on which an agent answers Consul's clients, by DNS and by HTTP, and those for a member
 * of a real Consul cluster.
 */

import { dnsDefaults, ttlSecondsMax } from '../../ports/dns/dns-limits.ts';
import type { ConfigKey } from './config-key.ts';

export const consulKeys = {
  dnsAddr: {
    name: 'dns_addr',
    kind: 'text',
    flag: 'dns-addr',
    help: 'where DNS is answered; else nowhere',
    own: true,
  },
  dnsDomain: {
    name: 'dns_domain',
    kind: 'texts',
    flag: 'dns-domain',
    help: 'the domain that its names end in',
    initial: dnsDefaults.domains[0],
    own: true,
  },
  dnsTtlMs: {
    name: 'dns_ttl',
    kind: 'duration',
    flag: 'dns-ttl',
    help: 'how long answers may be remembered',
    initial: dnsDefaults.ttlSeconds * 1_000,
    range: { min: 0, max: ttlSecondsMax * 1_000 },
    isZeroValid: true,
    own: true,
  },
  httpAddr: {
    name: 'http_addr',
    kind: 'text',
    flag: 'http-addr',
    help: "where Consul's HTTP is answered; else nowhere",
    own: true,
  },
  httpReadToken: {
    name: 'http_read_token',
    kind: 'text',
    help: 'the token that its readers need',
    isSecret: true,
    own: true,
  },
  httpWriteToken: {
    name: 'http_write_token',
    kind: 'text',
    help: 'the token that its writers need',
    isSecret: true,
    own: true,
  },
  httpCertFile: {
    name: 'http_cert_file',
    kind: 'text',
    help: 'its certificate, for HTTPS',
    own: true,
  },
  httpKeyFile: {
    name: 'http_key_file',
    kind: 'text',
    help: 'the key of that certificate',
    own: true,
  },
  httpCaFile: {
    name: 'http_ca_file',
    kind: 'text',
    help: 'the authority whose certificate clients need',
    own: true,
  },
  enableScriptChecks: {
    name: 'enable_script_checks',
    kind: 'bool',
    flag: 'enable-script-checks',
    help: 'let its writers have scripts run, as checks',
    own: true,
  },
  httpHosts: {
    name: 'http_hosts',
    kind: 'texts',
    help: 'host names by which it is reached',
    own: true,
  },
  datacenter: {
    name: 'datacenter',
    kind: 'text',
    flag: 'datacenter',
    help: "the cluster's name for Consul's clients",
    initial: dnsDefaults.datacenter,
    own: true,
  },
  consulDatacenter: {
    name: 'consul_datacenter',
    kind: 'text',
    flag: 'consul-datacenter',
    help: 'be a client in the pool of this Consul datacenter',
    own: true,
  },
  consulSegment: {
    name: 'consul_segment',
    kind: 'text',
    help: 'its network segment',
    own: true,
  },
} as const satisfies Readonly<Record<string, ConfigKey>>;
