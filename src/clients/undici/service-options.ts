/** The options of the clients for undici, in addition to those of all clients. */

import type { Dispatcher } from 'undici';

import { clientOptions, resolveClientOptions } from '../client-options.ts';
import type { ClientOptions, ResolvedClientOptions } from '../client-options.ts';
import { resolveHedging } from '../hedging.ts';
import type { HedgingOptions, ResolvedHedging } from '../hedging.ts';
import type { ServiceHost } from '../service-host.ts';
import { refuseUnknown } from '../../model/known-options.ts';
import { optionError } from '../../model/option-error.ts';
import { parseBoolean, parseInteger } from '../../model/parse-option.ts';
import type { ServiceInstance } from '../../registry/api.ts';

export interface RegistryInterceptorOptions extends ClientOptions {
  /**
   * The key for rendezvous hashing, from a header or a function. For a request without a key, the other
   * options apply.
   */
  readonly rendezvousKey?:
    | { readonly header: string }
    | ((request: Dispatcher.DispatchOptions, service: string) => string | undefined);
  /**
   * Whether to send a request with a non-idempotent method (POST, PATCH) again when the connection breaks
   * after it may have been sent. It may then be carried out twice. Default false.
   */
  readonly retryNonIdempotent?: boolean;
  /**
   * Also sends a GET, HEAD or OPTIONS request without a body to another instance if the response is late. The first
   * response wins. Default `false`.
   */
  readonly hedging?: HedgingOptions | false;
  /**
   * The value of the `Host` header. `service` (the default) uses the host in the URL, and `instance` uses the
   * instance's address. A function returns the value itself. A request's own `Host` header is always kept.
   */
  readonly host?:
    'service' | 'instance' | ((instance: ServiceInstance, url: ServiceHost) => string);
  /** The name against which certificates are verified. Default: the host name in the URL. */
  readonly servername?:
    string | ((instance: ServiceInstance, url: ServiceHost) => string | undefined);
  /** Maximum number of bytes that are kept for a retry when the body can be read only once. Default 65,536. */
  readonly replayBytesMax?: number;
  /** Maximum number of requests at one time; further ones fail with `ERR_OVERLOAD`. Default 10,000. */
  readonly requestsMax?: number;
}

export interface ResolvedServiceOptions extends ResolvedClientOptions {
  readonly rendezvousKey: RegistryInterceptorOptions['rendezvousKey'];
  readonly retryNonIdempotent: boolean;
  /** `undefined` if hedging is off. */
  readonly hedging: ResolvedHedging | undefined;
  readonly host: NonNullable<RegistryInterceptorOptions['host']>;
  readonly servername: RegistryInterceptorOptions['servername'];
  readonly replayBytesMax: number;
  readonly requestsMax: number;
}

const serviceOptions = [
  ...clientOptions,
  'rendezvousKey',
  'retryNonIdempotent',
  'hedging',
  'host',
  'servername',
  'replayBytesMax',
  'requestsMax',
] as const satisfies readonly (keyof RegistryInterceptorOptions)[];

/**
 * Validates the options, and fills in the defaults. `others` lists further option names that the caller reads itself.
 *
 * @throws FolkmootError `ERR_OPTION` for a value that is not valid, and for an unknown option.
 */
export function resolveServiceOptions(
  options: RegistryInterceptorOptions,
  others: readonly string[] = [],
): ResolvedServiceOptions {
  refuseUnknown('', options, [...serviceOptions, ...others]);
  demandForms(options);
  const { hedging = false } = options;
  return {
    ...resolveClientOptions(options),
    rendezvousKey: options.rendezvousKey,
    // The string 'false' would count as true, and a POST could then be processed twice.
    retryNonIdempotent: parseBoolean('retryNonIdempotent', options.retryNonIdempotent ?? false),
    hedging: hedging === false ? undefined : resolveHedging(hedging),
    host: options.host ?? 'service',
    servername: options.servername,
    replayBytesMax: parseInteger('replayBytesMax', options.replayBytesMax ?? 65_536, { min: 0 }),
    requestsMax: parseInteger('requestsMax', options.requestsMax ?? 10_000, { min: 1 }),
  };
}

/**
 * Checks the options that are not numbers. An invalid one would be noticed only by a request, or silently
 * have the wrong effect.
 */
function demandForms(options: RegistryInterceptorOptions): void {
  const { rendezvousKey: key, host, servername } = options;
  const isHeader = typeof key === 'object' && typeof key?.header === 'string';
  if (key !== undefined && typeof key !== 'function' && !isHeader) {
    throw optionError('rendezvousKey', key, "Give { header: 'x-user' }, or a function.");
  }
  if (typeof host !== 'function' && !['service', 'instance'].includes(host ?? 'service')) {
    throw optionError('host', host, "Give 'service', 'instance' or a function.");
  }
  if (servername !== undefined && !['string', 'function'].includes(typeof servername)) {
    throw optionError('servername', servername, 'Give the name in the certificate, or a function.');
  }
}
