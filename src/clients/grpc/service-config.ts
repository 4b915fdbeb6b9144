/** The service configuration of a channel: that of its user, completed by the load balancer. */

import { experimental } from '@grpc/grpc-js';
import type { ChannelOptions } from '@grpc/grpc-js';

import { withLossBalancer } from './balancer.ts';

type ServiceConfigResult = Exclude<Parameters<experimental.ResolverListener>[2], null>;
type ServiceConfig = Extract<ServiceConfigResult, { readonly ok: true }>['value'];
type MethodConfig = ServiceConfig['methodConfig'][number];

/** The configuration as users write it in JSON, where times are texts such as `1.5s`. */
interface WrittenConfig extends Partial<Omit<ServiceConfig, 'methodConfig'>> {
  readonly methodConfig?: readonly (Omit<MethodConfig, 'timeout'> & {
    readonly timeout?: MethodConfig['timeout'] | string;
  })[];
}

/**
 * Creates the service configuration that the resolver reports. It replaces the one in the channel's options,
 * so it has to contain that.
 *
 * @param loadBalancer The balancer for a channel whose options name none.
 */
export function serviceConfigOf(
  channelOptions: ChannelOptions,
  loadBalancer: string,
): ServiceConfigResult {
  // The channel has validated it before it makes a resolver.
  const written = JSON.parse(channelOptions['grpc.service_config'] ?? '{}') as WrittenConfig;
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
