/** The options that only the undici clients have. They extend the options that all clients share. */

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
  /** The name against which certificates are verified. Default: as in undici, the name in the `Host` header. */
  readonly servername?:
    string | ((instance: ServiceInstance, url: ServiceHost) => string | undefined);
  /** Maximum number of bytes kept for a retry, if the request body can be read only once. Default 65,536. */
  readonly replayBytesMax?: number;
  /** Maximum number of concurrent requests. Further requests fail with `ERR_OVERLOAD`. Default: no limit. */
  readonly requestsMax?: number;
}

export interface ResolvedServiceOptions extends ResolvedClientOptions {
  readonly rendezvousKey: RegistryInterceptorOptions['rendezvousKey'];
  readonly retryNonIdempotent: boolean;
  /** The hedging settings, or `undefined` if hedging is off. */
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
  const { hedging = false, requestsMax } = options;
  return {
    ...resolveClientOptions(options),
    rendezvousKey: options.rendezvousKey,
    // Require a real boolean. The string 'false' is truthy, and would let a POST be processed twice.
    retryNonIdempotent: parseBoolean('retryNonIdempotent', options.retryNonIdempotent ?? false),
    hedging: hedging === false ? undefined : resolveHedging(hedging),
    host: options.host ?? 'service',
    servername: options.servername,
    replayBytesMax: parseInteger('replayBytesMax', options.replayBytesMax ?? 65_536, { min: 0 }),
    requestsMax:
      requestsMax === undefined ? Infinity : parseInteger('requestsMax', requestsMax, { min: 1 }),
  };
}

/** Validates the non-numeric options, so that a bad value fails now and not during a request. */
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
