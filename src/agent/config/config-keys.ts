/** All configuration keys of the agent. Keys marked `own` exist only in Folkmoot. The others behave as in Serf. */

import { gossipPort, rpcPort } from '../../model/default-ports.ts';
import { timerMsMax } from '../../model/timer.ts';
import { limitRules } from '../../node/options/limits.ts';
import { defaultLimits } from '../../node/options/profiles.ts';
import type { ConfigKey, Range } from './config-key.ts';
import { consulKeys } from './consul-keys.ts';
import { nodeLimitKeys, registryLimitKeys } from './limit-keys.ts';
import { ownKeys } from './own-keys.ts';

/** Allows durations of one second or more. As in Serf, the agent raises a shorter duration to one second. */
const secondOrMore: Range = { min: 1_000, max: timerMsMax };

export const configKeys = {
  nodeName: {
    name: 'node_name',
    kind: 'text',
    flag: 'node',
    help: 'name of this node (default: the host name)',
  },
  role: { name: 'role', kind: 'text', flag: 'role', help: 'sets the tag "role" (deprecated)' },
  disableCoordinates: {
    name: 'disable_coordinates',
    kind: 'bool',
    help: 'do not compute network coordinates',
  },
  tags: { name: 'tags', kind: 'tags', flag: 'tag', help: 'tags of this node, each as key=value' },
  tagsFile: {
    name: 'tags_file',
    kind: 'text',
    flag: 'tags-file',
    help: 'file that stores the tags across restarts',
  },
  bind: {
    name: 'bind',
    kind: 'text',
    flag: 'bind',
    help: 'IP address and port to listen on',
    initial: `0.0.0.0:${gossipPort}`,
  },
  advertise: {
    name: 'advertise',
    kind: 'text',
    flag: 'advertise',
    help: 'address at which other members reach this node',
  },
  interface: {
    name: 'interface',
    kind: 'text',
    flag: 'iface',
    help: 'listen on the address of this network interface',
  },
  encryptKey: {
    name: 'encrypt_key',
    kind: 'text',
    flag: 'encrypt',
    help: 'encryption key: 16, 24 or 32 bytes in base64',
    isSecret: true,
  },
  keyringFile: {
    name: 'keyring_file',
    kind: 'text',
    flag: 'keyring-file',
    help: 'existing file that stores the encryption keys',
  },
  logLevel: {
    name: 'log_level',
    kind: 'text',
    flag: 'log-level',
    help: 'log level: TRACE, DEBUG, INFO, WARN or ERR',
    initial: 'INFO',
  },
  rpcAddr: {
    name: 'rpc_addr',
    kind: 'text',
    flag: 'rpc-addr',
    help: 'address of the RPC port',
    initial: `127.0.0.1:${rpcPort}`,
  },
  rpcAuth: {
    name: 'rpc_auth',
    kind: 'text',
    help: 'auth key that RPC clients must send',
    isSecret: true,
  },
  protocol: {
    name: 'protocol',
    kind: 'integer',
    flag: 'protocol',
    help: 'Serf protocol version, 2 to 5; the agent always uses 5',
    initial: 5,
  },
  replayOnJoin: {
    name: 'replay_on_join',
    kind: 'bool',
    flag: 'replay',
    help: 'also receive user events from before the join',
  },
  queryResponseSizeLimit: {
    name: 'query_response_size_limit',
    kind: 'integer',
    help: 'maximum size of a query response, in bytes',
    initial: defaultLimits.queryResponseBytesMax,
    range: limitRules.queryResponseBytesMax,
  },
  querySizeLimit: {
    name: 'query_size_limit',
    kind: 'integer',
    help: 'maximum size of a query, in bytes',
    initial: defaultLimits.queryBytesMax,
    range: limitRules.queryBytesMax,
  },
  userEventSizeLimit: {
    name: 'user_event_size_limit',
    kind: 'integer',
    help: 'maximum size of a user event, in bytes',
    initial: defaultLimits.userEventBytesMax,
    range: limitRules.userEventBytesMax,
  },
  startJoin: {
    name: 'start_join',
    kind: 'texts',
    flag: 'join',
    help: 'address to join once, at the start',
  },
  eventHandlers: {
    name: 'event_handlers',
    kind: 'texts',
    flag: 'event-handler',
    help: 'script to run on events, as [filter=]script',
  },
  profile: {
    name: 'profile',
    kind: 'text',
    flag: 'profile',
    help: 'timing profile: lan, wan or local',
    initial: 'lan',
  },
  snapshotPath: {
    name: 'snapshot_path',
    kind: 'text',
    flag: 'snapshot',
    help: 'file that stores the known members across restarts',
  },
  leaveOnTerminate: {
    name: 'leave_on_terminate',
    kind: 'bool',
    help: 'leave the cluster on SIGTERM',
  },
  skipLeaveOnInterrupt: {
    name: 'skip_leave_on_interrupt',
    kind: 'bool',
    help: 'do not leave the cluster on SIGINT',
  },
  discover: {
    name: 'discover',
    kind: 'text',
    flag: 'discover',
    help: 'cluster name under which to find members by mDNS',
  },
  mdns: {
    name: 'mdns',
    kind: 'mdns',
    help: 'mDNS settings: interface, disable_ipv4 and disable_ipv6',
  },
  mdnsInterface: {
    name: 'mdns_interface',
    kind: 'text',
    flag: 'mdns-iface',
    help: 'network interface for mDNS',
  },
  mdnsDisableIpv4: {
    name: 'mdns_disable_ipv4',
    kind: 'bool',
    flag: 'mdns-disable-ipv4',
    help: 'do not use mDNS over IPv4',
  },
  mdnsDisableIpv6: {
    name: 'mdns_disable_ipv6',
    kind: 'bool',
    flag: 'mdns-disable-ipv6',
    help: 'do not use mDNS over IPv6',
  },
  reconnectIntervalMs: {
    name: 'reconnect_interval',
    kind: 'duration',
    help: 'time between attempts to reconnect to failed members',
    initial: defaultLimits.reconnectIntervalMs,
    range: limitRules.reconnectIntervalMs,
  },
  reconnectTimeoutMs: {
    name: 'reconnect_timeout',
    kind: 'duration',
    help: 'how long a failed member stays in the list',
    initial: defaultLimits.reconnectTimeoutMs,
    range: limitRules.reconnectTimeoutMs,
  },
  tombstoneTimeoutMs: {
    name: 'tombstone_timeout',
    kind: 'duration',
    help: 'how long a member that has left stays in the list',
    initial: defaultLimits.tombstoneTimeoutMs,
    range: limitRules.tombstoneTimeoutMs,
  },
  disableNameResolution: {
    name: 'disable_name_resolution',
    kind: 'bool',
    help: 'do not hold a vote when two members claim the same name',
  },
  enableSyslog: {
    name: 'enable_syslog',
    kind: 'bool',
    flag: 'syslog',
    help: 'log to syslog as well',
  },
  syslogFacility: {
    name: 'syslog_facility',
    kind: 'text',
    help: 'syslog facility',
    initial: 'LOCAL0',
  },
  retryJoin: {
    name: 'retry_join',
    kind: 'texts',
    flag: 'retry-join',
    help: 'seed to join in the background, with retries',
  },
  retryMaxAttempts: {
    name: 'retry_max_attempts',
    kind: 'integer',
    flag: 'retry-max',
    help: 'exit after this many failed join attempts; 0 or -1: never',
  },
  retryIntervalMs: {
    name: 'retry_interval',
    kind: 'duration',
    flag: 'retry-interval',
    help: 'duration of one join attempt, as counted by -retry-max',
    initial: 30_000,
    range: secondOrMore,
  },
  seedIntervalMs: {
    name: 'seed_interval',
    kind: 'duration',
    flag: 'seed-interval',
    help: 'time between seed look-ups in a stable cluster; 0: only while alone (default: twice retry_interval)',
    range: { min: 0, max: 2 ** 30 },
    isZeroValid: true,
    own: true,
  },
  minMembers: {
    name: 'min_members',
    kind: 'integer',
    flag: 'min-members',
    help: 'the agent is ready only when it knows this many live members, including itself',
    range: { min: 1, max: 100_000 },
    own: true,
  },
  rejoinAfterLeave: {
    name: 'rejoin_after_leave',
    kind: 'bool',
    flag: 'rejoin',
    help: 'rejoin from the snapshot even after a graceful leave',
  },
  enableCompression: {
    name: 'enable_compression',
    kind: 'bool',
    help: 'compress messages if that makes them smaller',
  },
  disableCompression: {
    name: 'disable_compression',
    kind: 'bool',
    flag: 'disable-compression',
    help: 'do not compress messages',
    own: true,
  },
  statsiteAddr: {
    name: 'statsite_addr',
    kind: 'text',
    help: 'address of a statsite server (TCP) for metrics',
  },
  statsdAddr: {
    name: 'statsd_addr',
    kind: 'text',
    help: 'address of a statsd server (UDP) for metrics',
  },
  broadcastTimeoutMs: {
    name: 'broadcast_timeout',
    kind: 'duration',
    flag: 'broadcast-timeout',
    help: 'timeout for broadcasting a leave or a tag change',
    initial: defaultLimits.broadcastTimeoutMs,
    range: secondOrMore,
  },
  validateNodeNames: {
    name: 'validate_node_names',
    kind: 'bool',
    help: 'allow only letters, digits, dots and dashes in the name of this node',
  },
  ...ownKeys,
  ...consulKeys,
  ...nodeLimitKeys,
  ...registryLimitKeys,
} as const satisfies Readonly<Record<string, ConfigKey>>;

export type ConfigName = keyof typeof configKeys;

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
