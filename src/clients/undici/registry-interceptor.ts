/** The registry as an interceptor, for the user's own dispatcher. */

import type { Dispatcher } from 'undici';

import type { ServiceReader } from '../client-options.ts';
import { resolveServiceOptions } from './service-options.ts';
import type { RegistryInterceptorOptions } from './service-options.ts';
import { ServiceRequests } from './service-requests.ts';

/**
 * An interceptor for `new Agent().compose(registryInterceptor(registry))`: requests to
 * `<service>.service.folkmoot` go to an instance, through the agent's own connections; others are not
 * changed.
 *
 * @throws FolkmootError `ERR_OPTION` for an option that is not valid.
 */
export function registryInterceptor(
  registry: ServiceReader,
  options: RegistryInterceptorOptions = {},
): Dispatcher.DispatcherComposeInterceptor {
  const requests = new ServiceRequests(registry, resolveServiceOptions(options));
  return (dispatch) => requests.dispatcher((at, attempt) => dispatch(at, attempt), dispatch);
}
