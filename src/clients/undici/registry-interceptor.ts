/** An interceptor that lets the user's own undici dispatcher find services in the registry. */

import type { Dispatcher } from 'undici';

import type { ServiceReader } from '../client-options.ts';
import type { Send } from './failover.ts';
import { acceptLegacyHandlers } from './legacy-handlers.ts';
import { markRetries } from './outer-retries.ts';
import { resolveServiceOptions } from './service-options.ts';
import type { RegistryInterceptorOptions } from './service-options.ts';
import { ServiceRequests } from './service-requests.ts';
import { refuseAddress } from './verified-address.ts';

/**
 * Creates an interceptor for `new Agent().compose(registryInterceptor(registry))`. Requests to
 * `<service>.service.folkmoot` go to an instance, over the agent's own connections. Other requests are unchanged.
 *
 * @throws FolkmootError `ERR_OPTION` for an option that is not valid.
 * @example
 * ```ts
 * import { Agent, fetch } from 'undici';
 *
 * const dispatcher = new Agent().compose(registryInterceptor(registry));
 * const response = await fetch('http://web.service.folkmoot/prices', { dispatcher });
 * ```
 */
export function registryInterceptor(
  registry: ServiceReader,
  options: RegistryInterceptorOptions = {},
): Dispatcher.DispatcherComposeInterceptor {
  const requests = new ServiceRequests(registry, resolveServiceOptions(options));
  return (dispatch) => {
    const send: Send = (at, attempt) => {
      refuseAddress(at);
      return dispatch(at, attempt);
    };
    return markRetries(acceptLegacyHandlers(requests.dispatcher(send, dispatch)));
  };
}
