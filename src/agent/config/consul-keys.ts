/** The configuration keys for the DNS port, the HTTP port, and membership in a Consul cluster. */

import { dnsDefaults, ttlSecondsMax } from '../../ports/dns/dns-limits.ts';
import { asOwn } from './config-key.ts';

export const consulKeys = asOwn({
  dnsAddr: {
    name: 'dns_addr',
    kind: 'text',
    flag: 'dns-addr',
    help: 'address of the DNS server (default: off)',
  },
  dnsDomain: {
    name: 'dns_domain',
    kind: 'texts',
    flag: 'dns-domain',
    help: 'domain of the DNS names',
    initial: dnsDefaults.domains[0],
  },
  dnsTtlMs: {
    name: 'dns_ttl',
    kind: 'duration',
    flag: 'dns-ttl',
    help: 'TTL of DNS answers',
    initial: dnsDefaults.ttlSeconds * 1_000,
    range: { min: 0, max: ttlSecondsMax * 1_000 },
    isZeroValid: true,
  },
  httpAddr: {
    name: 'http_addr',
    kind: 'text',
    flag: 'http-addr',
    help: 'address of the Consul-compatible HTTP API (default: off)',
  },
  httpReadToken: {
    name: 'http_read_token',
    kind: 'text',
    help: 'token that HTTP clients need for reading',
    isSecret: true,
  },
  httpWriteToken: {
    name: 'http_write_token',
    kind: 'text',
    help: 'token that HTTP clients need for writing',
    isSecret: true,
  },
  httpCertFile: {
    name: 'http_cert_file',
    kind: 'text',
    help: 'certificate file for HTTPS',
  },
  httpKeyFile: {
    name: 'http_key_file',
    kind: 'text',
    help: 'private key file for HTTPS',
  },
  httpCaFile: {
    name: 'http_ca_file',
    kind: 'text',
    help: 'CA file; HTTPS clients need a certificate from this CA',
  },
  enableScriptChecks: {
    name: 'enable_script_checks',
    kind: 'bool',
    flag: 'enable-script-checks',
    help: 'allow HTTP clients to register script checks',
  },
  httpEmptyKv: {
    name: 'http_empty_kv',
    kind: 'bool',
    flag: 'http-empty-kv',
    help: 'answer key-value reads with "no such key"',
  },
  httpHosts: {
    name: 'http_hosts',
    kind: 'texts',
    help: 'host names that HTTP clients may use for this agent',
  },
  datacenter: {
    name: 'datacenter',
    kind: 'text',
    flag: 'datacenter',
    help: 'datacenter name that DNS and HTTP clients see',
    initial: dnsDefaults.datacenter,
  },
  consulDatacenter: {
    name: 'consul_datacenter',
    kind: 'text',
    flag: 'consul-datacenter',
    help: 'join the gossip pool of this Consul datacenter as a client',
  },
  consulSegment: {
    name: 'consul_segment',
    kind: 'text',
    help: 'network segment in that Consul datacenter',
  },
});
