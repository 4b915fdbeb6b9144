/** Validates the merged configuration by Serf's rules, and derives the settings of the agent. */

import { formatAddress, isLoopback, sameAddress } from '../../model/addresses/address.ts';
import { rpcPort } from '../../model/addresses/default-ports.ts';
import { errorMessage } from '../../utils/error-message.ts';
import { limitOptions } from '../../node/options/limits.ts';
import type { LimitsInput } from '../../node/options/limits.ts';
import { nodeOptions } from '../../node/options/node-options.ts';
import type { NodeOptions } from '../../node/options/node-options.ts';
import { isWildcard, parseKey, parseName, parseTags } from '../../node/options/option-values.ts';
import { snapshotOptions } from '../../node/options/snapshot-option.ts';
import type { SnapshotInput } from '../../node/options/snapshot-option.ts';
import { consulHttpPort } from '../../ports/consul-http/access.ts';
import { dnsPort } from '../../ports/dns/dns-limits.ts';
import { logLevels, parseLogLevel } from '../../ports/rpc/log-level.ts';
import type { LogLevel } from '../../ports/rpc/log-level.ts';
import type { RpcServerOptions } from '../../ports/rpc/server/rpc-server.ts';
import { logFormats } from '../agent-parts.ts';
import type { LogFormat, MetricsOptions } from '../agent-parts.ts';
import { parseHandlerScripts } from '../handlers/handler-script.ts';
import { facilityCode } from '../log/syslog.ts';
import { metricAddress } from '../metrics/open-metrics.ts';
import { configError, named } from './config-error.ts';
import { configKeys } from './config-keys.ts';
import type { MergedConfig } from './config-source.ts';
import { resolveConsul } from './resolve-consul.ts';
import { resolveDns } from './resolve-dns.ts';
import { resolveHttp } from './resolve-http.ts';
import { resolveDiscovery, resolveJoin, resolveVerify } from './resolve-joins.ts';
import { atLeast, optionsOf, whole } from './resolve-options.ts';
import { interfaceOf, resolveAddresses, systemNetwork } from './resolve-addresses.ts';
import type { AgentAddresses, HostNetwork } from './resolve-addresses.ts';
import { resolveRegistry } from './resolve-registry.ts';

export interface ResolveSetting {
  readonly hostName: string;
  readonly network?: HostNetwork;
}

/** The complete, validated settings of an agent. See {@link resolveConfig} for the fields. */
export type ResolvedAgent = Awaited<ReturnType<typeof resolveConfig>>;

/** @throws FolkmootError `ERR_OPTION`, which says where the invalid value was set and how to fix it. */
export async function resolveConfig(
  merged: MergedConfig,
  { hostName, network = systemNetwork }: ResolveSetting,
) {
  const { config } = merged;
  const warnings: string[] = [];
  const tags = resolveTags(merged, warnings);
  const profile = resolveProfile(merged);
  resolveProtocol(merged, warnings);
  if (config.rejoinAfterLeave === true && config.snapshotPath === undefined) {
    warnings.push('rejoin_after_leave does nothing without a snapshot (-snapshot).');
  }
  if (config.validateNodeNames === true) refuseUnusualName(merged, config.nodeName ?? hostName);
  const join = resolveJoin(merged, warnings);
  const addresses = await resolveAddresses(merged, network);
  refuseSharedAddress(merged, addresses, warnings);
  if (addresses.advertise !== undefined && isWildcard(addresses.advertise.ip)) {
    warnings.push(
      `${merged.origin('advertise')}: other machines cannot reach this node at '${config.advertise}'. Give an address of this machine, or drop the setting.`,
    );
  }
  const name = named(merged, 'nodeName', () => parseName(config.nodeName ?? hostName));
  return {
    /** The options for the gossip node. The logger and the tags from a tags file are added later. */
    node: optionsOf<NodeOptions>(merged, nodeOptions, {
      name,
      bind: formatAddress(addresses.bind),
      advertise: addresses.advertise && formatAddress(addresses.advertise),
      tags,
      encryptKey: resolveKey(merged, 'encryptKey'),
      keys: resolveSpareKey(merged),
      snapshot: config.snapshotPath && optionsOf<SnapshotInput>(merged, snapshotOptions),
      consul: resolveConsul(merged, { name, tags }),
      encryptVerify: resolveVerify(merged, 'encrypt'),
      labelVerify: resolveVerify(merged, 'label'),
      compression: config.disableCompression === true ? false : config.enableCompression,
      limits: optionsOf<LimitsInput>(merged, limitOptions, {
        broadcastTimeoutMs: atLeast(merged, 'broadcastTimeoutMs', warnings),
      }),
    }),
    rpc: resolveRpc(merged, addresses),
    log: resolveLog(merged),
    handlers: {
      specs: config.eventHandlers ?? [],
      /** The error for an invalid handler. It stops a start, but not the rest of a reload. */
      fault: handlerFault(merged),
      timeoutMs: whole(merged, 'handlerTimeoutMs') ?? configKeys.handlerTimeoutMs.initial,
      concurrency: whole(merged, 'handlerConcurrency') ?? configKeys.handlerConcurrency.initial,
    },
    metrics: resolveMetrics(merged),
    join,
    discovery: resolveDiscovery(merged, () => interfaceOf(addresses, network)),
    registry: resolveRegistry(merged, warnings),
    dns: resolveDns(merged, addresses.dns),
    http: await resolveHttp(merged, addresses.http),
    /** The file that keeps tags across restarts. */
    tagsFile: config.tagsFile,
    tags,
    leaveOnTerminate: config.leaveOnTerminate === true,
    skipLeaveOnInterrupt: config.skipLeaveOnInterrupt === true,
    /** The name of the timing profile, which the start-up banner shows. */
    profile,
    /** Warnings for the operator, one line each. */
    warnings,
    /** Information for the operator, such as the address chosen from an interface. */
    notices: addresses.notices,
  };
}

function resolveTags(merged: MergedConfig, warnings: string[]): ReadonlyMap<string, string> {
  const { config, origin } = merged;
  const tags = new Map(config.tags);
  if (config.role !== undefined) {
    warnings.push(`Deprecation warning: 'role' has been replaced with 'tags' (${origin('role')}).`);
    tags.set('role', config.role);
  }
  if (config.tagsFile !== undefined && tags.size > 0) {
    const text = `Tags config not allowed while using tag files. Drop ${origin('tagsFile')}, or put the tags into ${config.tagsFile}.`;
    throw configError(origin(config.role === undefined ? 'tags' : 'role'), text);
  }
  return named(merged, 'tags', () => parseTags(tags));
}

type Profile = 'lan' | 'wan' | 'local';

function resolveProfile({ config, origin }: MergedConfig): Profile {
  const { profile = nodeOptions.profile.initial } = config;
  if (profile === 'lan' || profile === 'wan' || profile === 'local') return profile;
  throw configError(origin('profile'), `Unknown profile: ${profile}. Give lan, wan or local.`);
}

/**
 * Validates the configured protocol version, but does not apply it. The agent always uses the newest version, and
 * understands older ones.
 */
function resolveProtocol({ config, origin }: MergedConfig, warnings: string[]): void {
  const { protocol = newestProtocol } = config;
  if (protocol < oldestProtocol || protocol > newestProtocol) {
    const range = `[${oldestProtocol}, ${newestProtocol}]`;
    throw configError(
      origin('protocol'),
      `Protocol version '${protocol}' is not in the range: ${range}.`,
    );
  }
  if (protocol !== newestProtocol) {
    warnings.push(
      `Protocol ${protocol} was asked for; this agent always speaks ${newestProtocol}, and understands ${oldestProtocol} to ${newestProtocol}.`,
    );
  }
}

const oldestProtocol = 2;
const newestProtocol = configKeys.protocol.initial;

/**
 * Rejects a node name with characters other than letters, digits, dots and dashes. This check runs only if
 * `validate_node_names` is set. Serf's library has the same check, but Serf's agent ignores that configuration key.
 */
function refuseUnusualName({ origin }: MergedConfig, name: string): void {
  if (/^[A-Za-z0-9.-]+$/.test(name)) return;
  const text = `Node name contains invalid characters: '${name}'. Use letters, digits, dots and dashes only, or drop ${origin('validateNodeNames')}.`;
  throw configError(origin('nodeName'), text);
}

function resolveSpareKey(merged: MergedConfig): readonly Uint8Array[] | undefined {
  const key = resolveKey(merged, 'spareKey');
  if (key === undefined) return undefined;
  if (merged.config.encryptKey !== undefined) return [key];
  throw configError(merged.origin('spareKey'), 'This key only decrypts. Set encrypt_key too.');
}

function resolveKey(
  { config, origin }: MergedConfig,
  name: 'encryptKey' | 'spareKey',
): Uint8Array | undefined {
  const { [name]: key, keyringFile } = config;
  if (key === undefined) return undefined;
  if (keyringFile !== undefined) {
    const text = `Encryption key not allowed while using a keyring. Drop it, or ${origin('keyringFile')}.`;
    throw configError(origin(name), text);
  }
  try {
    return parseKey(name, key);
  } catch {
    const text =
      'Invalid encryption key: give the base64 text of 16, 24 or 32 bytes, as folkmoot keygen prints it.';
    throw configError(origin(name), text);
  }
}

/** Without this check, the agent would blame another process for a port that it has taken itself. */
function refuseSharedAddress(
  { origin }: MergedConfig,
  addresses: AgentAddresses,
  warnings: string[],
): void {
  const taken = [{ by: 'gossip (-bind)', address: addresses.bind }];
  for (const [name, by, address, defaultPort] of [
    ['rpcAddr', 'RPC', addresses.rpc, rpcPort],
    ['dnsAddr', 'DNS', addresses.dns, dnsPort],
    ['httpAddr', 'HTTP', addresses.http, consulHttpPort],
  ] as const) {
    if (address === undefined || address.port === 0) continue;
    for (const other of taken.filter((one) => one.address.port === address.port)) {
      const ips = [other.address.ip, address.ip];
      const isSame = sameAddress(other.address, address);
      if (!isSame && !ips.some(isWildcard)) continue;
      const fault = isSame
        ? `is the address of ${other.by} already`
        : `overlaps ${formatAddress(other.address)}, the address of ${other.by}`;
      const text = `${formatAddress(address)} ${fault}. Give ${by} another port, such as ${defaultPort}.`;
      // Other systems may allow a specific address beside a wildcard, and `0.0.0.0` may do without IPv6.
      const isSure =
        process.platform === 'linux' && (ips.includes('::') || !ips.join().includes(':'));
      if (isSame || isSure) throw configError(origin(name), text);
      warnings.push(`${origin(name)}: ${text}`);
    }
    taken.push({ by, address });
  }
}

function resolveRpc(merged: MergedConfig, { rpc: listen }: AgentAddresses): RpcServerOptions {
  const { rpcAuth = '', allowUnauthenticatedRpc } = merged.config;
  const isOpen = rpcAuth === '' && !isLoopback(listen.ip);
  if (isOpen && allowUnauthenticatedRpc !== true) {
    const text = `The RPC address ${formatAddress(listen)} can be reached from other machines, and no rpc_auth is set: whoever connects controls this node. Set rpc_auth (FOLKMOOT_RPC_AUTH), listen on 127.0.0.1, or allow it (-allow-unauthenticated-rpc).`;
    throw configError(merged.origin('rpcAddr'), text);
  }
  return { listen, authKey: rpcAuth, allowUnauthenticated: allowUnauthenticatedRpc === true };
}

function handlerFault({ config, origin }: MergedConfig): Error | undefined {
  for (const spec of config.eventHandlers ?? []) {
    try {
      parseHandlerScripts([spec]);
    } catch (error) {
      return configError(origin('eventHandlers', spec), errorMessage(error), error);
    }
  }
  return undefined;
}

function resolveMetrics(merged: MergedConfig): Pick<MetricsOptions, 'statsiteAddr' | 'statsdAddr'> {
  const { statsiteAddr, statsdAddr } = merged.config;
  for (const name of ['statsiteAddr', 'statsdAddr'] as const) {
    const text = merged.config[name];
    if (text !== undefined) named(merged, name, () => metricAddress(configKeys[name].name, text));
  }
  return { statsiteAddr, statsdAddr };
}

interface LogPlan {
  readonly level: LogLevel;
  readonly format: LogFormat;
  /** The syslog facility; `undefined` if syslog is not used. */
  readonly syslogFacility: string | undefined;
}

function resolveLog(merged: MergedConfig): LogPlan {
  const { config, origin } = merged;
  const { logLevel = configKeys.logLevel.initial, logFormat = configKeys.logFormat.initial } =
    config;
  const level = parseLogLevel(logLevel);
  if (level === undefined) {
    const text = `Invalid log level: ${logLevel}. Valid log levels are: [${logLevels.join(' ')}]`;
    throw configError(origin('logLevel'), text);
  }
  const format = logFormats.find((known) => known === logFormat.toLowerCase());
  if (format === undefined) {
    const text = `Invalid log format: ${logFormat}. There are ${logFormats.join(', ')}.`;
    throw configError(origin('logFormat'), text);
  }
  const { syslogFacility = configKeys.syslogFacility.initial } = config;
  if (config.enableSyslog === true)
    named(merged, 'syslogFacility', () => facilityCode(syslogFacility));
  return {
    level,
    format,
    syslogFacility: config.enableSyslog === true ? syslogFacility : undefined,
  };
}
