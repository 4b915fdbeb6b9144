/**
 * All configuration keys of the agent. A key that sets an option is described in that option's table. This file
 * describes the keys that only the agent has.
 */

import { rpcPort } from '../../model/addresses/default-ports.ts';
import type { OptionNaming } from '../../options/option-name.ts';
import { timerMsMax } from '../../utils/timer.ts';
import { consulOptions } from '../../node/options/consul-option.ts';
import { limitOptions } from '../../node/options/limits.ts';
import { mainThreadOptions, runtimeOptions } from '../../node/options/node-options.ts';
import { snapshotOptions } from '../../node/options/snapshot-option.ts';
import { encryptVerifyOptions, labelVerifyOptions } from '../../node/options/verify-option.ts';
import { seedOptions } from '../../node/seeding/seed-options.ts';
import { accessOptions } from '../../ports/consul-http/access.ts';
import { dnsDefaults, ttlSecondsMax } from '../../ports/dns/dns-limits.ts';
import { zoneOptions } from '../../ports/dns/dns-options.ts';
import { registryLimitOptions, registryOptions } from '../../registry/options/registry-options.ts';
import { keysOf } from './config-key.ts';
import type { ConfigKey } from './config-key.ts';

type ConfigKeys = Readonly<Record<string, ConfigKey>>;

const nodeKeys = {
  ...keysOf(runtimeOptions),
  ...keysOf(snapshotOptions),
  interface: {
    name: 'interface',
    kind: 'text',
    flag: 'iface',
    inSerf: true,
    help: 'listen on the address of this network interface',
  },
  tagsFile: {
    name: 'tags_file',
    kind: 'text',
    flag: 'tags-file',
    inSerf: true,
    help: 'file that stores the tags across restarts',
  },
  ...keysOf(mainThreadOptions),
  disableCompression: {
    name: 'disable_compression',
    kind: 'bool',
    flag: 'disable-compression',
    help: 'do not compress messages',
  },
  validateNodeNames: {
    name: 'validate_node_names',
    kind: 'bool',
    inSerf: true,
    help: 'allow only letters, digits, dots and dashes in the name of this node',
  },
  protocol: {
    name: 'protocol',
    kind: 'integer',
    flag: 'protocol',
    inSerf: true,
    help: 'Serf protocol version, 2 to 5; the agent always uses 5',
    initial: 5,
  },
  role: {
    name: 'role',
    kind: 'text',
    flag: 'role',
    inSerf: true,
    help: 'sets the tag "role" (deprecated)',
  },
} as const satisfies ConfigKeys;

const joinKeys = {
  retryJoin: {
    name: 'retry_join',
    kind: 'texts',
    flag: 'retry-join',
    inSerf: true,
    help: 'seed to join in the background, with retries',
  },
  retryMaxAttempts: {
    name: 'retry_max_attempts',
    kind: 'integer',
    flag: 'retry-max',
    inSerf: true,
    help: 'exit after this many failed join attempts; 0 or -1: never',
  },
  retryIntervalMs: {
    name: 'retry_interval',
    kind: 'duration',
    flag: 'retry-interval',
    inSerf: true,
    help: 'duration of one join attempt, as counted by -retry-max',
    initial: 30_000,
    range: { min: 1_000, max: timerMsMax },
  },
  startJoin: {
    name: 'start_join',
    kind: 'texts',
    flag: 'join',
    inSerf: true,
    help: 'address to join once, at the start',
  },
  replayOnJoin: {
    name: 'replay_on_join',
    kind: 'bool',
    flag: 'replay',
    inSerf: true,
    help: 'also receive user events from before the join',
  },
  ...keysOf(seedOptions),
  discover: {
    name: 'discover',
    kind: 'text',
    flag: 'discover',
    inSerf: true,
    help: 'cluster name under which to find members by mDNS',
  },
  mdns: {
    name: 'mdns',
    kind: 'mdns',
    inSerf: true,
    help: 'mDNS settings: interface, disable_ipv4 and disable_ipv6',
  },
  mdnsInterface: {
    name: 'mdns_interface',
    kind: 'text',
    flag: 'mdns-iface',
    inSerf: true,
    help: 'network interface for mDNS',
  },
  mdnsDisableIpv4: {
    name: 'mdns_disable_ipv4',
    kind: 'bool',
    flag: 'mdns-disable-ipv4',
    inSerf: true,
    help: 'do not use mDNS over IPv4',
  },
  mdnsDisableIpv6: {
    name: 'mdns_disable_ipv6',
    kind: 'bool',
    flag: 'mdns-disable-ipv6',
    inSerf: true,
    help: 'do not use mDNS over IPv6',
  },
} as const satisfies ConfigKeys;

const processKeys = {
  rpcAddr: {
    name: 'rpc_addr',
    kind: 'text',
    flag: 'rpc-addr',
    inSerf: true,
    help: 'address of the RPC port',
    initial: `127.0.0.1:${rpcPort}`,
  },
  rpcAuth: {
    name: 'rpc_auth',
    kind: 'text',
    inSerf: true,
    help: 'auth key that RPC clients must send',
    isSecret: true,
  },
  allowUnauthenticatedRpc: {
    name: 'allow_unauthenticated_rpc',
    kind: 'bool',
    flag: 'allow-unauthenticated-rpc',
    help: 'allow RPC from other machines without an auth key',
  },
  leaveOnTerminate: {
    name: 'leave_on_terminate',
    kind: 'bool',
    inSerf: true,
    help: 'leave the cluster on SIGTERM',
  },
  skipLeaveOnInterrupt: {
    name: 'skip_leave_on_interrupt',
    kind: 'bool',
    inSerf: true,
    help: 'do not leave the cluster on SIGINT',
  },
  eventHandlers: {
    name: 'event_handlers',
    kind: 'texts',
    flag: 'event-handler',
    inSerf: true,
    help: 'script to run on events, as [filter=]script',
  },
  handlerTimeoutMs: {
    name: 'handler_timeout',
    kind: 'duration',
    flag: 'handler-timeout',
    help: 'kill an event handler after this time; 0: never',
    initial: 0,
    range: { min: 0, max: timerMsMax },
  },
  handlerConcurrency: {
    name: 'handler_concurrency',
    kind: 'integer',
    flag: 'handler-concurrency',
    help: 'how many event handlers may run at once',
    initial: 1,
    range: { min: 1, max: 256 },
  },
  logLevel: {
    name: 'log_level',
    kind: 'text',
    flag: 'log-level',
    inSerf: true,
    help: 'log level: TRACE, DEBUG, INFO, WARN or ERR',
    initial: 'INFO',
  },
  logFormat: {
    name: 'log_format',
    kind: 'text',
    flag: 'log-format',
    help: 'log format: serf, json or journald',
    initial: 'serf',
  },
  enableSyslog: {
    name: 'enable_syslog',
    kind: 'bool',
    flag: 'syslog',
    inSerf: true,
    help: 'log to syslog as well',
  },
  syslogFacility: {
    name: 'syslog_facility',
    kind: 'text',
    inSerf: true,
    help: 'syslog facility',
    initial: 'LOCAL0',
  },
  statsdAddr: {
    name: 'statsd_addr',
    kind: 'text',
    inSerf: true,
    help: 'address of a statsd server (UDP) for metrics',
  },
  statsiteAddr: {
    name: 'statsite_addr',
    kind: 'text',
    inSerf: true,
    help: 'address of a statsite server (TCP) for metrics',
  },
} as const satisfies ConfigKeys;

const registryKeys = {
  services: { name: 'services', kind: 'services', help: 'services to register' },
  checks: { name: 'checks', kind: 'checks', help: "health checks in Consul's format" },
  dataDir: {
    name: 'data_dir',
    kind: 'text',
    flag: 'data-dir',
    help: 'folder that stores registered services across restarts',
  },
  ...keysOf(registryOptions),
  registry: {
    name: 'registry',
    kind: 'bool',
    flag: 'registry',
    help: 'turn on the service registry',
  },
  disableSnapshotServices: {
    name: 'disable_snapshot_services',
    kind: 'bool',
    flag: 'disable-snapshot-services',
    help: 'without data_dir, do not store registrations and maintenance beside the snapshot',
  },
} as const satisfies ConfigKeys;

const portKeys = {
  dnsAddr: {
    name: 'dns_addr',
    kind: 'text',
    flag: 'dns-addr',
    help: 'address of the DNS server (default: off)',
  },
  ...keysOf(zoneOptions),
  dnsTtlMs: {
    name: 'dns_ttl',
    kind: 'duration',
    flag: 'dns-ttl',
    help: 'TTL of DNS answers',
    initial: dnsDefaults.ttlSeconds * 1_000,
    range: { min: 0, max: ttlSecondsMax * 1_000 },
  },
  httpAddr: {
    name: 'http_addr',
    kind: 'text',
    flag: 'http-addr',
    help: 'address of the Consul-compatible HTTP API (default: off)',
  },
  ...keysOf(accessOptions),
  httpCertFile: { name: 'http_cert_file', kind: 'text', help: 'certificate file for HTTPS' },
  httpKeyFile: { name: 'http_key_file', kind: 'text', help: 'private key file for HTTPS' },
  httpCaFile: {
    name: 'http_ca_file',
    kind: 'text',
    help: 'CA file; HTTPS clients need a certificate from this CA',
  },
  httpEmptyKv: {
    name: 'http_empty_kv',
    kind: 'bool',
    flag: 'http-empty-kv',
    help: 'answer key-value reads with "no such key"',
  },
} as const satisfies ConfigKeys;

const migrationKeys = {
  ...keysOf(encryptVerifyOptions),
  ...keysOf(labelVerifyOptions),
  ...keysOf(consulOptions),
};

const limitKeys = { ...keysOf(limitOptions), ...keysOf(registryLimitOptions) };

/** The keys by topic, as the manual lists them. */
export const keysByTopic: Readonly<Record<string, ConfigKeys>> = {
  'The node': nodeKeys,
  'Finding the cluster': joinKeys,
  'RPC, signals, handlers and the log': processKeys,
  'The registry': registryKeys,
  'DNS and HTTP': portKeys,
  Migrations: migrationKeys,
  Limits: limitKeys,
};

export const configKeys = {
  ...nodeKeys,
  ...joinKeys,
  ...processKeys,
  ...registryKeys,
  ...portKeys,
  ...migrationKeys,
  ...limitKeys,
};

export type ConfigName = keyof typeof configKeys;

/** Makes the messages of an agent's node and registry name configuration keys instead of the API's options. */
export const keyNaming: OptionNaming = {
  optionNames: Object.fromEntries(
    Object.values<ConfigKey>(configKeys)
      .flatMap(({ option, name }) => (option === undefined ? [] : [[option, name] as const]))
      // If two tables have an option of the same name, messages mean the node's, which comes first.
      .toReversed(),
  ),
};

/** Finds a key by the name that it has in configuration files, ignoring case. */
export function configNameOf(text: string): ConfigName | undefined {
  return byFileName.get(text.toLowerCase());
}

const byFileName: ReadonlyMap<string, ConfigName> = new Map(
  Object.entries(configKeys).map(([name, { name: fileName }]) => [fileName, name as ConfigName]),
);

/** The environment variable for a key, such as `FOLKMOOT_NODE_NAME`. */
export function environmentName(name: ConfigName): string {
  return `FOLKMOOT_${configKeys[name].name.toUpperCase()}`;
}
