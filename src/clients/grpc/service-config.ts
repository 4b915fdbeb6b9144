/** Reads the user's service config for a channel, and adds Folkmoot's load balancer to it. */

import { experimental, status } from '@grpc/grpc-js';
import type { ChannelOptions } from '@grpc/grpc-js';

import { withLossBalancer } from './balancer.ts';
import type { RetryRule } from './channel-instances.ts';

type ServiceConfigResult = Exclude<Parameters<experimental.ResolverListener>[2], null>;
type ServiceConfig = Extract<ServiceConfigResult, { readonly ok: true }>['value'];
type MethodConfig = ServiceConfig['methodConfig'][number];

/** grpc-js makes no more attempts than this, whatever a `retryPolicy` says. */
const defaultAttemptsMax = 5;

/** The service config as users write it in JSON, where durations are strings such as `1.5s`. */
interface WrittenConfig extends Partial<Omit<ServiceConfig, 'methodConfig'>> {
  readonly methodConfig?: readonly (Omit<MethodConfig, 'timeout'> & {
    readonly timeout?: MethodConfig['timeout'] | string;
  })[];
}

/**
 * Creates the gRPC service config that the resolver reports. In grpc-js, a resolver's config replaces the user's
 * settings from the channel options. So the new config must include those settings.
 *
 * @param loadBalancer The balancer to use if the user's config does not name a balancer.
 */
export function serviceConfigOf(
  channelOptions: ChannelOptions,
  loadBalancer: string,
): ServiceConfigResult {
  const written = writtenConfigOf(channelOptions);
  const { loadBalancingConfig = [], methodConfig = [] } = written;
  const chosen = loadBalancingConfig.length > 0 ? loadBalancingConfig : [{ [loadBalancer]: {} }];
  return {
    ok: true,
    value: {
      ...written,
      loadBalancingConfig: withLossBalancer(chosen),
      methodConfig: methodConfig.map(({ timeout: given, ...method }) => {
        const timeout = typeof given === 'string' ? experimental.parseDuration(given) : given;
        return { ...method, ...(timeout !== undefined && timeout !== null && { timeout }) };
      }),
    },
  };
}

/** Whether the user's service config names a load balancer. */
export function namesBalancer(channelOptions: ChannelOptions): boolean {
  return (writtenConfigOf(channelOptions).loadBalancingConfig ?? []).length > 0;
}

/**
 * Returns a function that tells whether grpc-js is certain to retry a call after `UNAVAILABLE`. A retry is certain only
 * if the call has an attempt left, `retryPolicy` lists `UNAVAILABLE`, and `retryThrottling` is not set.
 */
export function retryRuleOf(channelOptions: ChannelOptions): RetryRule {
  const { methodConfig = [], retryThrottling } = writtenConfigOf(channelOptions);
  const isOff = channelOptions['grpc.enable_retries'] === 0 || retryThrottling !== undefined;
  if (isOff || !methodConfig.some(retriesUnavailable)) return () => false;
  const byName = new Map<string, Pick<MethodConfig, 'retryPolicy'>>(
    methodConfig.flatMap((config) =>
      config.name.map(
        ({ service = '', method = '' }) => [`/${service}/${method}`, config] as const,
      ),
    ),
  );
  const attemptsMax: number =
    channelOptions['grpc-node.retry_max_attempts_limit'] ?? defaultAttemptsMax;
  return (path, metadata) => {
    const servicePath = path.slice(0, path.lastIndexOf('/') + 1);
    const config = byName.get(path) ?? byName.get(servicePath) ?? byName.get('//');
    if (config?.retryPolicy === undefined || !retriesUnavailable(config)) return false;
    const attempt = Number(metadata.get('grpc-previous-rpc-attempts')[0] ?? 0) + 1;
    return attempt < Math.min(config.retryPolicy.maxAttempts, attemptsMax);
  };
}

function retriesUnavailable({ retryPolicy }: Pick<MethodConfig, 'retryPolicy'>): boolean {
  const codes = retryPolicy?.retryableStatusCodes ?? [];
  return codes.some(
    (code) => code === status.UNAVAILABLE || String(code).toUpperCase() === 'UNAVAILABLE',
  );
}

function writtenConfigOf(channelOptions: ChannelOptions): WrittenConfig {
  // Parsing cannot fail, because the channel validates this JSON before it creates a resolver.
  return JSON.parse(channelOptions['grpc.service_config'] ?? '{}') as WrittenConfig;
}
