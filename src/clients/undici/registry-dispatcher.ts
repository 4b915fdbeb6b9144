/** An undici dispatcher that finds services in the registry. It works with `fetch` and all other undici APIs. */

import { Agent, Dispatcher } from 'undici';
import type { Pool } from 'undici';

import type { ServiceReader } from '../client-options.ts';
import { optionError } from '../../model/option-error.ts';
import { parseInteger } from '../../model/parse-option.ts';
import { InstancePools } from './instance-pools.ts';
import { acceptLegacyHandlers } from './legacy-handlers.ts';
import { resolveServiceOptions } from './service-options.ts';
import type { RegistryInterceptorOptions, ResolvedServiceOptions } from './service-options.ts';
import { ServiceRequests } from './service-requests.ts';

type Interceptor = Dispatcher.DispatcherComposeInterceptor;

export interface RegistryDispatcherOptions extends RegistryInterceptorOptions {
  /** Maximum number of connections to one instance. Further requests wait for a free connection. Default 64. */
  readonly connectionsMax?: number;
  /** Undici's options for the connections to instances: TLS (`connect`), timeouts, HTTP/2. */
  readonly pool?: Omit<Pool.Options, 'connections' | 'connectTimeout' | 'factory'>;
  /**
   * The dispatcher for requests to hosts that are not services. Folkmoot never closes a dispatcher that you pass.
   * Default: a new `Agent`, which is closed together with the registry dispatcher.
   */
  readonly others?: Dispatcher;
}

/**
 * Creates a dispatcher for `fetch(url, { dispatcher })` or `setGlobalDispatcher`. Requests to
 * `http://<service>.service.folkmoot/…` go to an instance of the service. Requests to other hosts work as usual. The
 * dispatcher has a connection pool for each instance. Close the dispatcher to stop it from watching the registry.
 *
 * @throws FolkmootError `ERR_OPTION` for an option that is not valid.
 */
export function registryDispatcher(
  registry: ServiceReader,
  options: RegistryDispatcherOptions = {},
): RegistryDispatcher {
  return new RegistryDispatcher(registry, options);
}

/** The dispatcher that {@link registryDispatcher} returns. */
export class RegistryDispatcher extends Dispatcher {
  readonly #pools: InstancePools;
  readonly #others: Dispatcher;
  readonly #isOwn: boolean;
  readonly #dispatch: Dispatcher['dispatch'];

  /** @internal Use {@link registryDispatcher}. */
  constructor(registry: ServiceReader, options: RegistryDispatcherOptions) {
    super();
    const resolved = resolveServiceOptions(options, ['connectionsMax', 'pool', 'others']);
    const { pool = {}, others } = options;
    if (typeof pool !== 'object') {
      throw optionError('pool', pool, "Give an object of undici's options for a Pool.");
    }
    if (others !== undefined && typeof others?.compose !== 'function') {
      throw optionError('others', others, 'Give a dispatcher of undici, such as new Agent().');
    }
    this.#pools = new InstancePools(registry, poolOptions(options, resolved));
    this.#isOwn = options.others === undefined;
    this.#others = options.others ?? new Agent();
    this.#dispatch = new ServiceRequests(registry, resolved).dispatcher(
      (at, attempt, instance) => this.#pools.for(instance, at).dispatch(at, attempt),
      (request, handler) => this.#others.dispatch(request, handler),
    );
    // `compose` returns a proxy of this object, and a proxy cannot read private fields. So these methods are bound.
    this.close = this.close.bind(this);
    this.destroy = this.destroy.bind(this);
  }

  /** The number of open connection pools. There is one for each instance that was used recently. */
  get pools(): number {
    return this.#pools.size;
  }

  override dispatch(
    options: Dispatcher.DispatchOptions,
    handler: Dispatcher.DispatchHandler,
  ): boolean {
    return this.#dispatch(options, handler);
  }

  /** Works like undici's `compose`. The result also works with the built-in `fetch` of every Node.js version. */
  override compose(
    ...interceptors: (Interceptor | Interceptor[])[]
  ): Dispatcher.ComposedDispatcher {
    return super.compose([...interceptors.flat(), acceptLegacyHandlers]);
  }

  /** Stops accepting requests. Resolves when all running requests have finished. */
  override close(listener: () => void): void;
  override close(): Promise<void>;
  override close(listener?: () => void): Promise<void> | void {
    const closing = Promise.all([this.#pools.close(), this.#isOwn && this.#others.close()]);
    return notified(closing, listener);
  }

  /** Closes the dispatcher, and aborts the running requests. */
  override destroy(reason: Error | null, listener: () => void): void;
  override destroy(listener: () => void): void;
  override destroy(reason: Error | null): Promise<void>;
  override destroy(): Promise<void>;
  override destroy(
    first?: Error | null | (() => void),
    listener?: () => void,
  ): Promise<void> | void {
    const reason = first instanceof Error ? first : null;
    const destroying = Promise.all([
      this.#pools.destroy(reason),
      this.#isOwn && this.#others.destroy(reason),
    ]);
    return notified(destroying, typeof first === 'function' ? first : listener);
  }
}

function poolOptions(
  { connectionsMax = 64, pool }: RegistryDispatcherOptions,
  { connectTimeoutMs }: ResolvedServiceOptions,
): Pool.Options {
  return {
    ...pool,
    connections: parseInteger('connectionsMax', connectionsMax, { min: 1 }),
    connectTimeout: connectTimeoutMs,
  };
}

function notified(
  ending: Promise<unknown>,
  listener: (() => void) | undefined,
): Promise<void> | void {
  if (listener === undefined) return ending.then(() => undefined);
  // As in undici, the listener is called whether closing succeeds or fails.
  ending.then(listener, listener);
}
