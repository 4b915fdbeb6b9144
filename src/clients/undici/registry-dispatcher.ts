/** An undici dispatcher that finds services in the registry. It works with `fetch` and all other undici APIs. */

import type { EventEmitter } from 'node:events';

import { Agent, Dispatcher, errors, getGlobalDispatcher, Pool } from 'undici';

import type { ServiceReader } from '../client-options.ts';
import { optionError } from '../../options/option-error.ts';
import { parseInteger } from '../../options/parse-option.ts';
import { InstancePools } from './instance-pools.ts';
import { acceptLegacyHandlers } from './legacy-handlers.ts';
import { sendTracked } from './open-requests.ts';
import { markRetries } from './outer-retries.ts';
import { resolveServiceOptions } from './service-options.ts';
import type { RegistryInterceptorOptions, ResolvedServiceOptions } from './service-options.ts';
import { ServiceRequests } from './service-requests.ts';
import { verifyingAddress } from './verified-address.ts';

type Handler = Dispatcher.DispatchHandler;
type Interceptor = Dispatcher.DispatcherComposeInterceptor;

/** The options of `registryDispatcher`. */
export interface RegistryDispatcherOptions extends RegistryInterceptorOptions {
  /** Maximum number of connections to one instance. Further requests wait for a free connection. Default: none. */
  readonly connectionsMax?: number;
  /** Undici's options for the connections to instances: TLS (`connect`), timeouts, HTTP/2. */
  readonly pool?: Omit<Pool.Options, 'connections' | 'connectTimeout' | 'factory'>;
  /**
   * The dispatcher for requests to hosts that are not services. Folkmoot never closes a dispatcher that you pass.
   * Default: undici's global dispatcher at the time of this call, with its proxy and other settings.
   */
  readonly others?: Dispatcher;
}

/**
 * Creates a dispatcher for `fetch(url, { dispatcher })` or `setGlobalDispatcher`. Requests to
 * `http://<service>.service.folkmoot/…` go to an instance of the service. Requests to other hosts work as usual. The
 * dispatcher has a connection pool for each instance.
 *
 * @throws FolkmootError `ERR_OPTION` for an option that is not valid.
 * @example
 * ```ts
 * import { fetch } from 'undici';
 *
 * const dispatcher = registryDispatcher(registry, { preferZone: 'eu-1a' });
 * const response = await fetch('http://web.service.folkmoot/prices', { dispatcher });
 * ```
 */
export function registryDispatcher(
  registry: ServiceReader,
  options: RegistryDispatcherOptions = {},
): RegistryDispatcher {
  return new RegistryDispatcher(registry, options);
}

/** The events of undici's `Pool`, which the dispatcher emits as undici's `Agent` does. */
const poolEvents = ['connect', 'disconnect', 'connectionError', 'drain'];

/** Holds a dispatcher's `others`. Unlike a private field, it can be read through the proxy that `compose` returns. */
const othersKey = Symbol('others');

/** A request on its way through `Agent#dispatch`. The agent sees a single origin, and so creates a single dispatcher. */
interface Envelope extends Dispatcher.DispatchOptions {
  readonly request: Dispatcher.DispatchOptions;
}

/**
 * The dispatcher that {@link registryDispatcher} returns. It is an undici `Agent`, so it validates handlers, closes,
 * and limits WebSockets as an `Agent` does.
 */
export class RegistryDispatcher extends Agent {
  readonly #pools: InstancePools;
  readonly #requests: ServiceRequests;
  readonly #others: Dispatcher;

  /** @internal Use {@link registryDispatcher}. */
  constructor(registry: ServiceReader, options: RegistryDispatcherOptions) {
    const resolved = resolveDispatcherOptions(options);
    const pool = poolOptions(options, resolved);
    const inner = new Dispatcher();
    super({ ...options.pool, factory: () => inner });
    const global = getGlobalDispatcher();
    // An earlier registry dispatcher is skipped, because it may be closed soon.
    const others = options.others ?? (#others in global ? global.#others : global);
    const drained = (origin: unknown): void =>
      void (this as EventEmitter).emit('drain', origin, [this]);
    const requests = new ServiceRequests(
      registry,
      resolved,
      pool.connections ? drained : undefined,
    );
    const pools = new InstancePools(registry, (request) => {
      const { origin, allowH2 } = request;
      const given = allowH2 === undefined ? pool : { ...pool, allowH2 };
      return this.#adopt(new Pool(origin, verifyingAddress(given, request)));
    });
    const dispatch = requests.dispatcher(
      (at, attempt, instance) => {
        const { pool: chosen, renew } = pools.for(instance, at);
        attempt.renewConnections = renew;
        return chosen.dispatch(at, attempt);
      },
      (request, handler) => sendTracked(requests.open, skipClosed(others), request, handler),
    );
    Object.assign(inner, {
      dispatch: ({ request }: Envelope, handler: Handler) => dispatch(request, handler),
      close: () => requests.open.close(new errors.ClientClosedError()),
      destroy: () => Promise.resolve(),
    });
    [this.#pools, this.#requests, this.#others] = [pools, requests, others];
    Object.defineProperty(this, 'stats', { get: () => pools.stats });
    Object.defineProperty(this, othersKey, { value: others });
    inheritSettings(this, others, options.pool);
    // `compose` returns a proxy of this object, and a proxy cannot read private fields. So these methods are bound.
    this.close = this.close.bind(this);
    this.destroy = this.destroy.bind(this);
  }

  /** The number of open connection pools. There is one for each instance that was used recently. */
  get pools(): number {
    return this.#pools.size;
  }

  override dispatch(request: Dispatcher.DispatchOptions, handler: Handler): boolean {
    return this.#enter(request, handler);
  }

  readonly #enter = markRetries(
    acceptLegacyHandlers((request, handler) =>
      super.dispatch({ origin: 'registry', request } as Envelope, handler),
    ),
  );

  /** Works like undici's `compose`. The result also serves a dependency that has its own undici 6 or 7. */
  override compose(
    ...interceptors: (Interceptor | Interceptor[])[]
  ): Dispatcher.ComposedDispatcher {
    const marked = interceptors.flat().flatMap((one) => [one, markRetries]);
    return super.compose([...marked, acceptLegacyHandlers]);
  }

  /** Closes the dispatcher, and aborts the running requests. */
  override destroy(reason: Error | null, listener: () => void): void;
  override destroy(listener: () => void): void;
  override destroy(reason: Error | null): Promise<void>;
  override destroy(): Promise<void>;
  override destroy(first?: Error | null | (() => void), second?: () => void): Promise<void> | void {
    const [given, listener] = typeof first === 'function' ? [null, first] : [first, second];
    // Undici refuses a listener that is not a function.
    if (listener !== undefined && typeof listener !== 'function')
      return super.destroy(null, listener);
    const reason = given ?? new errors.ClientDestroyedError();
    const destroyed = new Promise<void>((resolve) => super.destroy(reason, resolve));
    this.#requests.open.abort(reason);
    const ended = Promise.all([destroyed, this.#pools.destroy(reason)]).then(() => undefined);
    if (listener === undefined) return ended;
    // As in undici, the listener is called whether closing succeeds or fails.
    ended.then(listener, listener);
  }

  #adopt(pool: Pool): Pool {
    const [from, to] = [pool as EventEmitter, this as EventEmitter];
    for (const name of poolEvents) {
      from.on(name, (origin: URL, targets: readonly Dispatcher[], ...rest: unknown[]) =>
        to.emit(name, origin, [this, ...targets], ...rest),
      );
    }
    return pool;
  }
}

/** An earlier global dispatcher with interceptors serves the other hosts only until the program closes it. */
function skipClosed(dispatcher: Dispatcher): Dispatcher {
  const next = Reflect.get(dispatcher, othersKey) as Dispatcher | undefined;
  if (next === undefined) return dispatcher;
  const { closed, destroyed } = dispatcher as Agent;
  return closed || destroyed ? skipClosed(next) : dispatcher;
}

function resolveDispatcherOptions(options: RegistryDispatcherOptions): ResolvedServiceOptions {
  const resolved = resolveServiceOptions(options, ['connectionsMax', 'pool', 'others']);
  const { pool = {}, others } = options;
  if (typeof pool !== 'object') {
    throw optionError('pool', pool, "Give an object of undici's options for a Pool.");
  }
  if (others !== undefined && others !== null && typeof others.compose !== 'function') {
    throw optionError('others', others, 'Give a dispatcher of undici, such as new Agent().');
  }
  const tls = pool?.connect as { readonly servername?: string } | undefined;
  return { ...resolved, servername: resolved.servername ?? tls?.servername };
}

function poolOptions(
  { connectionsMax: max, pool }: RegistryDispatcherOptions,
  { connectTimeoutMs }: ResolvedServiceOptions,
): Pool.Options {
  return {
    ...pool,
    connections: max === undefined ? null : parseInteger('connectionsMax', max, { min: 1 }),
    connectTimeout: connectTimeoutMs,
  };
}

/** Undici's `WebSocket` and `EventSource` read their limits from the dispatcher. Unless `pool` sets them, they stay. */
function inheritSettings(dispatcher: Dispatcher, others: Dispatcher, pool: object = {}): void {
  for (const option of ['webSocket', 'eventSource']) {
    const value: unknown = Reflect.get(others, `${option}Options`);
    if (value === undefined || Object.hasOwn(pool ?? {}, option)) continue;
    Object.defineProperty(dispatcher, `${option}Options`, { value });
  }
}
