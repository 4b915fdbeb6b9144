/**
 * Every key of an agent's configuration: its name in files, in the environment and on the command
 * line, its type, its help, its default and its range. Serf's keys mean what they mean in Serf;
 * those marked `own` are Folkmoot's.
 */

import { gossipPort, rpcPort } from '../../model/default-ports.ts';
import { timerMsMax } from '../../model/timer.ts';
import { limitRules } from '../../node/number-rules.ts';
import { defaultLimits } from '../../node/profiles.ts';
import type { ConfigKey, Range } from './config-key.ts';
import { consulKeys } from './consul-keys.ts';
import { nodeLimitKeys, registryLimitKeys } from './limit-keys.ts';
import { ownKeys } from './own-keys.ts';

/** Shorter times are raised to a second, as in Serf. */
const secondOrMore: Range = { min: 1_000, max: timerMsMax };

export const configKeys = {
  nodeName: {
    name: 'node_name',
    kind: 'text',
    flag: 'node',
    help: 'name of this node; else the host name',
  },
  role: { name: 'role', kind: 'text', flag: 'role', help: 'deprecated: the tag role' },
  disableCoordinates: {
    name: 'disable_coordinates',
    kind: 'bool',
    help: 'keep no network coordinates',
  },
  tags: { name: 'tags', kind: 'tags', flag: 'tag', help: 'a tag as key=value' },
  tagsFile: {
    name: 'tags_file',
    kind: 'text',
    flag: 'tags-file',
    help: 'where tags are kept over restarts',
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
    help: 'where other members reach this node',
  },
  interface: {
    name: 'interface',
    kind: 'text',
    flag: 'iface',
    help: 'network interface whose address is bound',
  },
  encryptKey: {
    name: 'encrypt_key',
    kind: 'text',
    flag: 'encrypt',
    help: 'base64 of 16, 24 or 32 bytes',
    isSecret: true,
  },
  keyringFile: {
    name: 'keyring_file',
    kind: 'text',
    flag: 'keyring-file',
    help: 'file of the keys, kept up to date; must exist',
  },
  logLevel: {
    name: 'log_level',
    kind: 'text',
    flag: 'log-level',
    help: 'TRACE, DEBUG, INFO, WARN or ERR',
    initial: 'INFO',
  },
  rpcAddr: {
    name: 'rpc_addr',
    kind: 'text',
    flag: 'rpc-addr',
    help: 'where RPC clients connect',
    initial: `127.0.0.1:${rpcPort}`,
  },
  rpcAuth: {
    name: 'rpc_auth',
    kind: 'text',
    help: 'the auth key that RPC clients need',
    isSecret: true,
  },
  protocol: {
    name: 'protocol',
    kind: 'integer',
    flag: 'protocol',
    help: 'protocol version to speak: 2 to 5',
    initial: 5,
  },
  replayOnJoin: {
    name: 'replay_on_join',
    kind: 'bool',
    flag: 'replay',
    help: 'take old user events when joining',
  },
  queryResponseSizeLimit: {
    name: 'query_response_size_limit',
    kind: 'integer',
    help: 'bytes of an answer',
    initial: defaultLimits.queryResponseBytesMax,
    range: limitRules.queryResponseBytesMax,
  },
  querySizeLimit: {
    name: 'query_size_limit',
    kind: 'integer',
    help: 'bytes of a query',
    initial: defaultLimits.queryBytesMax,
    range: limitRules.queryBytesMax,
  },
  userEventSizeLimit: {
    name: 'user_event_size_limit',
    kind: 'integer',
    help: 'bytes of a user event',
    initial: defaultLimits.userEventBytesMax,
    range: limitRules.userEventBytesMax,
  },
  startJoin: {
    name: 'start_join',
    kind: 'texts',
    flag: 'join',
    help: 'a member to join at the start',
  },
  eventHandlers: {
    name: 'event_handlers',
    kind: 'texts',
    flag: 'event-handler',
    help: 'a script for events, as [filter=]script',
  },
  profile: {
    name: 'profile',
    kind: 'text',
    flag: 'profile',
    help: 'timing: lan, wan or local',
    initial: 'lan',
  },
  snapshotPath: {
    name: 'snapshot_path',
    kind: 'text',
    flag: 'snapshot',
    help: 'file that keeps the known members over restarts',
  },
  leaveOnTerminate: { name: 'leave_on_terminate', kind: 'bool', help: 'leave at SIGTERM' },
  skipLeaveOnInterrupt: {
    name: 'skip_leave_on_interrupt',
    kind: 'bool',
    help: 'do not leave at SIGINT',
  },
  discover: {
    name: 'discover',
    kind: 'text',
    flag: 'discover',
    help: 'find members of this cluster by mDNS',
  },
  mdns: { name: 'mdns', kind: 'mdns', help: 'interface, disable_ipv4 and disable_ipv6 for mDNS' },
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
    help: 'no mDNS over IPv4',
  },
  mdnsDisableIpv6: {
    name: 'mdns_disable_ipv6',
    kind: 'bool',
    flag: 'mdns-disable-ipv6',
    help: 'no mDNS over IPv6',
  },
  reconnectIntervalMs: {
    name: 'reconnect_interval',
    kind: 'duration',
    help: 'how often to try a failed member again',
    initial: defaultLimits.reconnectIntervalMs,
    range: limitRules.reconnectIntervalMs,
  },
  reconnectTimeoutMs: {
    name: 'reconnect_timeout',
    kind: 'duration',
    help: 'how long a failed member is kept',
    initial: defaultLimits.reconnectTimeoutMs,
    range: limitRules.reconnectTimeoutMs,
  },
  tombstoneTimeoutMs: {
    name: 'tombstone_timeout',
    kind: 'duration',
    help: 'how long a member that left is kept',
    initial: defaultLimits.tombstoneTimeoutMs,
    range: limitRules.tombstoneTimeoutMs,
  },
  disableNameResolution: {
    name: 'disable_name_resolution',
    kind: 'bool',
    help: 'no vote on a name that two members claim',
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
    help: 'facility of these lines',
    initial: 'LOCAL0',
  },
  retryJoin: {
    name: 'retry_join',
    kind: 'texts',
    flag: 'retry-join',
    help: 'a member to join, tried until it works',
  },
  retryMaxAttempts: {
    name: 'retry_max_attempts',
    kind: 'integer',
    flag: 'retry-max',
    help: 'give up after so many; -1: never',
  },
  retryIntervalMs: {
    name: 'retry_interval',
    kind: 'duration',
    flag: 'retry-interval',
    help: 'the longest time between two attempts',
    initial: 30_000,
    range: secondOrMore,
  },
  seedIntervalMs: {
    name: 'seed_interval',
    kind: 'duration',
    flag: 'seed-interval',
    help: 'time between two look-ups of the seeds in a settled cluster; 0: never; twice retry_interval unless given',
    range: { min: 0, max: 2 ** 30 },
    isZeroValid: true,
    own: true,
  },
  minMembers: {
    name: 'min_members',
    kind: 'integer',
    flag: 'min-members',
    help: 'live members that the agent has to know, itself included, before it is ready',
    range: { min: 1, max: 100_000 },
    own: true,
  },
  rejoinAfterLeave: {
    name: 'rejoin_after_leave',
    kind: 'bool',
    flag: 'rejoin',
    help: 'rejoin also after a leave',
  },
  enableCompression: {
    name: 'enable_compression',
    kind: 'bool',
    help: 'compress whatever gets smaller',
  },
  disableCompression: {
    name: 'disable_compression',
    kind: 'bool',
    flag: 'disable-compression',
    help: 'send uncompressed',
    own: true,
  },
  statsiteAddr: { name: 'statsite_addr', kind: 'text', help: 'where metrics go, by TCP' },
  statsdAddr: { name: 'statsd_addr', kind: 'text', help: 'where metrics go, by UDP' },
  broadcastTimeoutMs: {
    name: 'broadcast_timeout',
    kind: 'duration',
    flag: 'broadcast-timeout',
    help: 'how long leaves and the like wait until they are broadcast',
    initial: defaultLimits.broadcastTimeoutMs,
    range: secondOrMore,
  },
  validateNodeNames: {
    name: 'validate_node_names',
    kind: 'bool',
    help: 'refuse an own name with other than a-z, 0-9, . and -',
  },
  ...ownKeys,
  ...consulKeys,
  ...nodeLimitKeys,
  ...registryLimitKeys,
} as const satisfies Readonly<Record<string, ConfigKey>>;

export type ConfigName = keyof typeof configKeys;

/** Finds a key by its name in files, which is case-insensitive. */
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
