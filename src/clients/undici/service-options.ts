/** The options that only the undici clients have. They extend the options that all clients share. */

import type { Dispatcher } from 'undici';

import { clientOptions, resolveClientOptions } from '../client-options.ts';
import type { ClientOptions, ResolvedClientOptions } from '../client-options.ts';
import { parseHedging } from '../routing/hedging.ts';
import type { HedgingOptions } from '../routing/hedging.ts';
import type { ServiceHost } from '../routing/service-host.ts';
import { isObject } from '../../utils/is-object.ts';
import { refuseUnknown } from '../../options/known-options.ts';
import { boolean, checked, integer, optional, readOptions } from '../../options/option-table.ts';
import type { OptionTable, OptionValues } from '../../options/option-table.ts';
import { parseInteger } from '../../options/parse-option.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { assertUndiciVersion } from './undici-version.ts';

/** The options of `registryInterceptor`. `registryDispatcher` takes them too. */
export interface RegistryInterceptorOptions extends ClientOptions {
  /**
   * The header or function that supplies a request's key for rendezvous hashing. If a request has no key, the options
   * `strategy` and `near` choose the instance.
   */
  readonly rendezvousKey?:
    | { readonly header: string }
    | ((request: Dispatcher.DispatchOptions, service: string) => string | undefined);
  /**
   * Whether to resend a write (such as POST, PUT or DELETE) if its connection breaks or its instance is lost. The first
   * instance might still process the request, even after later requests. Default false.
   */
  readonly retryNonIdempotent?: boolean;
  /**
   * If the response is late, also sends the request to another instance. The first response wins. Applies only to GET,
   * HEAD and OPTIONS requests without a body. Default `false`.
   */
  readonly hedging?: HedgingOptions | false;
  /**
   * The value of the `Host` header. `service` (the default) uses the host in the URL, and `instance` uses the
   * instance's address. You can also give a function that returns the value. A request's own `Host` header is kept.
   */
  readonly host?:
    'service' | 'instance' | ((instance: ServiceInstance, url: ServiceHost) => string);
  /**
   * The name against which certificates are verified. `registryDispatcher` also takes an IP address. Default: as in
   * undici, the name in the `Host` header.
   */
  readonly servername?:
    string | ((instance: ServiceInstance, url: ServiceHost) => string | undefined);
  /** Maximum number of bytes kept for a retry, if the request body can be read only once. Default 65,536. */
  readonly replayBytesMax?: number;
  /** Maximum number of concurrent requests. Further requests fail with `ERR_OVERLOAD`. Default: no limit. */
  readonly requestsMax?: number;
}

type Given<Name extends keyof RegistryInterceptorOptions> = NonNullable<
  RegistryInterceptorOptions[Name]
>;

const serviceOptions = {
  rendezvousKey: {
    parse: optional(
      checked<Given<'rendezvousKey'>>(
        (key) => typeof key === 'function' || (isObject(key) && typeof key['header'] === 'string'),
        "Give { header: 'x-user' }, or a function.",
      ),
    ),
  },
  retryNonIdempotent: boolean(false),
  hedging: {
    parse: optional((option, given) => (given === false ? undefined : parseHedging(option, given))),
  },
  host: {
    initial: 'service',
    parse: checked<Given<'host'>>(
      (host) => host === 'service' || host === 'instance' || typeof host === 'function',
      "Give 'service', 'instance' or a function.",
    ),
  },
  servername: {
    parse: optional(
      checked<Given<'servername'>>(
        (name) => typeof name === 'string' || typeof name === 'function',
        'Give the name in the certificate, or a function.',
      ),
    ),
  },
  replayBytesMax: integer(65_536, { min: 0 }),
  requestsMax: {
    parse: (option, max) => (max === undefined ? Infinity : parseInteger(option, max, { min: 1 })),
  },
} satisfies OptionTable<Omit<RegistryInterceptorOptions, keyof ClientOptions>>;

export type ResolvedServiceOptions = ResolvedClientOptions & OptionValues<typeof serviceOptions>;

/**
 * Validates the options, and fills in the defaults. `others` lists further option names that the caller reads itself.
 *
 * @throws FolkmootError `ERR_OPTION` for a value that is not valid, and for an unknown option.
 */
export function resolveServiceOptions(
  options: RegistryInterceptorOptions,
  others: readonly string[] = [],
): ResolvedServiceOptions {
  assertUndiciVersion();
  refuseUnknown('', options, [...clientOptions, ...Object.keys(serviceOptions), ...others]);
  return {
    ...resolveClientOptions(options),
    ...readOptions(serviceOptions, options),
  };
}
