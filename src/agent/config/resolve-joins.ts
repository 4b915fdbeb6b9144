/** Validates the settings for joining a cluster: seeds, mDNS, and the gradual rollout of encryption or a label. */

import { FolkmootError } from '../../model/error.ts';
import { hasUsableHost, redactSeed, urlRemedy } from '../../node/joining/address-resolver.ts';
import type { VerifyInput } from '../../node/options/verify-option.ts';
import { isProviderSeed, providerSource } from '../../seeds/providers.ts';
import { checkCluster } from '../../seeds/mdns/mdns-names.ts';
import { configError } from './config-error.ts';
import type { MergedConfig } from './config-source.ts';
import { atLeast, whole } from './resolve-options.ts';

export interface JoinPlan {
  readonly start: readonly string[];
  /** The usable seeds in `retry_join`. A seed is an address to join, or a provider of such addresses. */
  readonly retry: readonly string[];
  /** One error message for each unusable seed provider in `retry_join`. The agent logs these errors and continues. */
  readonly refused: readonly string[];
  /** Whether `retry_join` has any entry, usable or not. */
  readonly hasRetry: boolean;
  /** Maximum number of retries after a failed attempt, or 0 for no limit. */
  readonly retriesMax: number;
  readonly retryIntervalMs: number;
  readonly seedIntervalMs: number;
  readonly minMembers: number | undefined;
  /** Whether to receive user events that were sent before this node joined. */
  readonly replay: boolean;
}

/** @throws FolkmootError `ERR_OPTION`, naming the file, variable or flag that has the invalid value. */
export function resolveJoin(merged: MergedConfig, warnings: string[]): JoinPlan {
  const { startJoin = [], retryJoin = [], retryMaxAttempts = 0, replayOnJoin } = merged.config;
  const retryIntervalMs = atLeast(merged, 'retryIntervalMs', warnings);
  const start = startJoin.filter((text) => !isProviderSeed(text));
  if (start.length < startJoin.length) {
    const text = 'provider= and exec= are only taken by retry_join (-retry-join).';
    if (start.length === 0) throw configError(merged.origin('startJoin'), text);
    warnings.push(`${merged.origin('startJoin')}: ${text}`);
  }
  if (start.length > 0 && !start.some(hasUsableHost)) {
    const remedy = urlRemedy(start[0]) ?? 'Write it as 10.0.0.1, 10.0.0.1:7946 or [::1]:7946.';
    const text = `'${redactSeed(start[0] ?? '')}' is not a valid address. ${remedy}`;
    throw configError(merged.origin('startJoin'), text);
  }
  const isSeed = (text: string): boolean => isProviderSeed(text) || hasUsableHost(text);
  for (const name of ['startJoin', 'retryJoin'] as const) {
    for (const text of merged.config[name]?.filter((each) => !isSeed(each)) ?? []) {
      warnings.push(
        `${merged.origin(name, text)}: '${redactSeed(text)}' is not a valid address, and is skipped. ${urlRemedy(text) ?? ''}`.trimEnd(),
      );
    }
  }
  const seeds = retryJoin.filter(isSeed).map((text) => ({ text, fault: providerFault(text) }));
  return {
    start,
    retry: seeds.filter(({ fault }) => fault === undefined).map(({ text }) => text),
    refused: seeds.flatMap(({ text, fault }) =>
      fault === undefined ? [] : [`${merged.origin('retryJoin', text)}: ${fault}`],
    ),
    hasRetry: retryJoin.length > 0,
    // 0 means no limit. As in Serf, a negative number is treated like 0.
    retriesMax: Math.max(0, retryMaxAttempts),
    retryIntervalMs,
    seedIntervalMs: whole(merged, 'seedIntervalMs') ?? Math.min(2 * retryIntervalMs, 2 ** 30),
    minMembers: whole(merged, 'minMembers'),
    replay: replayOnJoin === true,
  };
}

function providerFault(seed: string): string | undefined {
  try {
    if (isProviderSeed(seed)) providerSource(seed);
    return undefined;
  } catch (error) {
    if (FolkmootError.is(error)) return error.message;
    throw error;
  }
}

/**
 * Validates settings such as `encrypt_verify_incoming`. With these settings, an operator can roll out encryption or a
 * label gradually in a running cluster.
 *
 * @throws FolkmootError `ERR_OPTION`
 */
export function resolveVerify(
  { config, origin }: MergedConfig,
  what: 'encrypt' | 'label',
): VerifyInput {
  const incoming = config[`${what}VerifyIncoming`];
  const outgoing = config[`${what}VerifyOutgoing`];
  if (outgoing !== false || incoming === false) return { incoming, outgoing };
  const text = `Set ${what}_verify_incoming to false too, or members refuse what the others send.`;
  throw configError(origin(`${what}VerifyOutgoing`), text);
}

export interface DiscoveryPlan {
  readonly cluster: string;
  readonly interface: string | undefined;
  readonly ipv4: boolean;
  readonly ipv6: boolean;
}

/** @throws FolkmootError `ERR_OPTION`, naming the file, variable or flag that has the invalid value. */
export function resolveDiscovery(
  { config, origin }: MergedConfig,
  boundInterface: () => string | undefined,
): DiscoveryPlan | undefined {
  const { discover, mdns = {} } = config;
  const mdnsInterface = config.mdnsInterface ?? mdns.interface;
  if (discover === undefined) {
    if (mdnsInterface === undefined) return undefined;
    const where = origin(config.mdnsInterface === undefined ? 'mdns' : 'mdnsInterface');
    throw configError(where, 'An mDNS interface is of use with -discover only. Give both.');
  }
  checkCluster(discover, origin('discover'));
  const ipv4 = !(config.mdnsDisableIpv4 ?? mdns.disableIpv4 ?? false);
  const ipv6 = !(config.mdnsDisableIpv6 ?? mdns.disableIpv6 ?? false);
  if (!ipv4 && !ipv6) {
    const text = 'mDNS over IPv4 and IPv6 is both disabled. Leave one, or drop -discover.';
    throw configError(origin('discover'), text);
  }
  // By default, mDNS uses the network interface of this node's bind address or advertised address.
  const name = mdnsInterface ?? config.interface ?? boundInterface();
  return { cluster: discover, interface: name, ipv4, ipv6 };
}
