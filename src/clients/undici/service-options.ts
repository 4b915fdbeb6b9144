/** The options of the clients for undici, in addition to those of all clients. */

import type { Dispatcher } from 'undici';

import { atLeast } from '../at-least.ts';
import { clientOptions, resolveClientOptions } from '../client-options.ts';
import type { ClientOptions, ResolvedClientOptions } from '../client-options.ts';
import { resolveHedging } from '../hedging.ts';
import type { HedgingOptions, ResolvedHedging } from '../hedging.ts';
import type { ServiceHost } from '../service-host.ts';
import { refuseUnknown } from '../../model/known-options.ts';
import { optionError } from '../../model/option-error.ts';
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
   * Sends a read (GET, HEAD or OPTIONS, without a body) to a further instance while no answer comes, and takes the
   * first answer. Default `false`.
   */
  readonly hedging?: HedgingOptions | false;
  /**
   * The `Host` header and authority: `service` (default) the name in the URL, `instance` the address of the
   * instance, or the result of a function. A `Host` header that the request already has is kept.
   */
  readonly host?:
    'service' | 'instance' | ((instance: ServiceInstance, url: ServiceHost) => string);
  /** The name to verify certificates by, with `https:`. Default: the name in the URL. */
  readonly servername?:
    string | ((instance: ServiceInstance, url: ServiceHost) => string | undefined);
  /**
   * How many bytes are kept of a body that can be read only once, so that it can be sent again. Default
   * 65,536; 0: none.
   */
  readonly replayBytesMax?: number;
  /** Maximum number of requests at one time; further ones fail with `ERR_OVERLOAD`. Default 10,000. */
  readonly requestsMax?: number;
}

export interface ResolvedServiceOptions extends ResolvedClientOptions {
  readonly rendezvousKey: RegistryInterceptorOptions['rendezvousKey'];
  readonly retryNonIdempotent: boolean;
  /** `undefined`: it is off. */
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
 * Checks the options, and fills in their defaults. `others`: the names of further options, which the caller
 * reads.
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
    retryNonIdempotent: options.retryNonIdempotent ?? false,
    hedging: hedging === false ? undefined : resolveHedging(hedging),
    host: options.host ?? 'service',
    servername: options.servername,
    replayBytesMax: atLeast(0, 'replayBytesMax', options.replayBytesMax ?? 65_536),
    requestsMax: atLeast(1, 'requestsMax', options.requestsMax ?? 10_000),
  };
}

/**
 * Checks the options that are not numbers. An invalid one would be noticed only by a request, or silently
 * have the wrong effect.
 */
function demandForms(options: RegistryInterceptorOptions): void {
  const { rendezvousKey: key, retryNonIdempotent, host, servername } = options;
  const isHeader = typeof key === 'object' && typeof key?.header === 'string';
  if (key !== undefined && typeof key !== 'function' && !isHeader) {
    throw optionError('rendezvousKey', key, "Give { header: 'x-user' }, or a function.");
  }
  // The text 'false' would count as true, and a POST be carried out twice.
  if (typeof (retryNonIdempotent ?? false) !== 'boolean') {
    throw optionError('retryNonIdempotent', retryNonIdempotent, 'Give true or false.');
  }
  if (typeof host !== 'function' && !['service', 'instance'].includes(host ?? 'service')) {
    throw optionError('host', host, "Give 'service', 'instance' or a function.");
  }
  if (servername !== undefined && !['string', 'function'].includes(typeof servername)) {
    throw optionError('servername', servername, 'Give the name in the certificate, or a function.');
  }
}
