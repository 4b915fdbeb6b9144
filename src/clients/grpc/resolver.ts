/** Lets grpc-js resolve a target such as `folkmoot:///log` through the service registry. */

import { experimental, Metadata, status } from '@grpc/grpc-js';
import type { ChannelOptions } from '@grpc/grpc-js';
import { combineLatest, Subscription } from 'rxjs';

import { errorMessage } from '../../utils/error-message.ts';
import { addressOf } from '../routing/address-of.ts';
import {
  askedForOptions,
  requireRegistry,
  distributions,
  resolveRankingOptions,
} from '../client-options.ts';
import type { ClientOptions, ServiceReader } from '../client-options.ts';
import { InstanceRecords } from '../balancing/instance-records.ts';
import { readyOrLate } from '../routing/registry-ready.ts';
import { meaningOf, readingsOf } from '../routing/service-host.ts';
import type { ServiceName } from '../routing/service-host.ts';
import { rejectedText } from '../routing/verdicts.ts';
import type { Verdicts } from '../routing/verdicts.ts';
import { SilenceWatch } from '../liveness/silence-watch.ts';
import { refuseUnknown } from '../../options/known-options.ts';
import { optionError } from '../../options/option-error.ts';
import { parseChoice } from '../../options/parse-option.ts';
import type { ChangeSet, ServiceInstance, WatchOptions } from '../../registry/api.ts';
import { awaitedKey, instancesKey, registerBalancer } from './balancer.ts';
import { ChannelInstances } from './channel-instances.ts';
import { endpointOf } from './connections.ts';
import { assertGrpcVersion } from './grpc-version.ts';
import { namesBalancer, retryRuleOf, serviceConfigOf } from './service-config.ts';

/** The type of a resolver class. grpc-js does not export this type by name. */
type ResolverClass = Parameters<typeof experimental.registerResolver>[1];
type Listener = experimental.ResolverListener;
type Target = experimental.GrpcUri;
type ServiceConfigResult = Parameters<Listener>[2];

/** Maximum time that gRPC calls wait for the registry to become ready, if no instance is known yet. */
const readyMsMax = 3_000;

/** The options of `registerResolver` and `folkmootResolver`. */
export interface ResolverOptions extends Pick<
  ClientOptions,
  'silenceMs' | 'trustIcmp' | 'outlierDetection' | 'slowStart' | 'preferZone' | 'where'
> {
  /** The scheme of target names, as in `folkmoot:///log`. Default `folkmoot`. Give each cluster its own scheme. */
  readonly scheme?: string;
  /**
   * Sets gRPC's authority to `<service>.<suffix>`. Server certificates must be valid for that name. Default
   * `service.folkmoot`.
   */
  readonly suffix?: string;
  /** Selects instances by their health, like the option `healthy` of `watch`. Default `true`. */
  readonly healthy?: boolean | 'passing';
  /** Uses only the instances in this zone. */
  readonly zone?: string;
  /** Combines a burst of changes into one update, like the option `settleMs` of `watch`. Default 0. */
  readonly settleMs?: number;
  /**
   * How calls are distributed. `load-aware` (the default) works as for the HTTP clients. `weighted` follows the weights
   * alone. With `random` and `round-robin`, all instances get equal shares.
   */
  readonly strategy?: (typeof strategies)[number];
  /**
   * A load balancer of grpc-js that distributes the calls, instead of `strategy`. A load balancer that is named in the
   * channel option `grpc.service_config` takes precedence over both options.
   */
  readonly loadBalancer?: 'round_robin' | 'pick_first';
}

const strategies = ['load-aware', 'weighted', 'random', 'round-robin'] as const;

const resolverOptions = [
  'scheme',
  'suffix',
  'healthy',
  'zone',
  'where',
  'settleMs',
  'strategy',
  'loadBalancer',
  'silenceMs',
  'trustIcmp',
  'outlierDetection',
  'slowStart',
  'preferZone',
] as const satisfies readonly (keyof ResolverOptions)[];

/**
 * Registers a name resolver. `new Client('folkmoot:///log', …)` then connects to the instances of the service `log`,
 * and `folkmoot:///<tag>.log` selects the instances with a tag. A client's list of instances updates automatically.
 * Schemes are global in grpc-js. If you register a scheme again, only new clients use the new resolver.
 *
 * @throws FolkmootError `ERR_OPTION` for an option that is not valid.
 * @example
 * ```ts
 * import { Client, credentials } from '@grpc/grpc-js';
 *
 * registerResolver(registry);
 * const client = new Client('folkmoot:///prices', credentials.createSsl());
 * ```
 */
export function registerResolver(registry: ServiceReader, options: ResolverOptions = {}): void {
  const { scheme = 'folkmoot' } = options;
  if (typeof scheme !== 'string' || !/^[a-z][a-z0-9+.-]*$/.test(scheme)) {
    throw optionError('scheme', scheme, 'Give lower-case letters, digits, +, . and -.');
  }
  experimental.registerResolver(scheme, resolverClass(registry, options, true));
}

/**
 * Returns the resolver class that {@link registerResolver} would register. Use this function if you need to register
 * the class in another copy of grpc-js.
 */
export function folkmootResolver(
  registry: ServiceReader,
  options: ResolverOptions = {},
): ResolverClass {
  return resolverClass(registry, options, false);
}

function resolverClass(
  registry: ServiceReader,
  options: ResolverOptions,
  hasBalancer: boolean,
): ResolverClass {
  assertGrpcVersion();
  refuseUnknown('', options, resolverOptions);
  // Validate the options by calling `watch`. Nothing subscribes to the result, so no watch is started.
  requireRegistry(registry, 'watch').watch(askedForOptions, watchOptions(options));
  const shared = resolveRankingOptions(options);
  const loadBalancer = options.loadBalancer ?? 'round_robin';
  if (!experimental.isLoadBalancerNameRegistered(loadBalancer)) {
    throw optionError('loadBalancer', loadBalancer, "Give 'round_robin' or 'pick_first'.");
  }
  const strategy = strategyOf(options);
  const now = (): number => performance.now();
  const silences = new SilenceWatch(registry, shared, now);
  registerBalancer();
  return class extends ServiceResolver {
    static getDefaultAuthority({ path }: Target): string {
      return `${path}.${shared.suffix}`;
    }

    constructor(target: Target, listener: Listener, channelOptions: ChannelOptions) {
      const config = serviceConfigOf(channelOptions, loadBalancer);
      const own = namesBalancer(channelOptions) ? undefined : strategy;
      const channel = new ChannelInstances(
        parsePath(target.path),
        {
          registry,
          options: { ...shared, ...distributions[own ?? 'round-robin'] },
          records: new InstanceRecords(),
          silences,
          now,
          random: Math.random,
        },
        {
          isRetried: retryRuleOf(channelOptions),
          takesTurns: own !== undefined,
        },
      );
      super({
        registry,
        options,
        where: shared.where,
        channel,
        target,
        listener,
        config,
        hasBalancer,
      });
    }
  };
}

/** Returns `undefined` if a load balancer of grpc-js distributes the calls. */
function strategyOf({ strategy, loadBalancer }: ResolverOptions): ResolverOptions['strategy'] {
  if (strategy === undefined) return loadBalancer === undefined ? 'load-aware' : undefined;
  if (loadBalancer !== undefined) {
    throw optionError('strategy', strategy, "Give either 'strategy' or 'loadBalancer'.");
  }
  return parseChoice('strategy', strategy, strategies);
}

interface ResolverParts {
  readonly registry: ServiceReader;
  readonly options: ResolverOptions;
  readonly where: Verdicts | undefined;
  readonly channel: ChannelInstances;
  readonly target: Target;
  readonly listener: Listener;
  readonly config: ServiceConfigResult;
  /** Whether the channel is sure to belong to the copy of grpc-js that has Folkmoot's balancer. */
  readonly hasBalancer: boolean;
}

/** Sends a service's instances to one gRPC channel. Starts at the first `updateResolution`, stops at `destroy`. */
class ServiceResolver implements experimental.Resolver {
  readonly #parts: ResolverParts;
  #subscription: Subscription | undefined;
  #latest: readonly ServiceInstance[] | undefined;
  /** What calls fail with while there is no instance. */
  #whyEmpty = '';
  /** The sequence number of the latest scheduled report to the channel. Older scheduled reports are dropped. */
  #reports = 0;

  constructor(parts: ResolverParts) {
    this.#parts = parts;
  }

  /** The channel hears of each change anyway. A repeated report would never end, because `pick_first` asks again. */
  updateResolution(): void {
    if (this.#subscription !== undefined) return;
    const { listener, config, hasBalancer } = this.#parts;
    // Until its first report, a channel hides its calls from the balancer, which could then not tell whose they are.
    if (hasBalancer) listener({ ok: true, value: [] }, { [awaitedKey]: true }, config, '');
    this.#follow();
  }

  destroy(): void {
    this.#reports += 1;
    this.#latest = undefined;
    this.#parts.channel.updates.cancel();
    this.#subscription?.unsubscribe();
    this.#subscription = undefined;
  }

  #follow(): void {
    const { registry, options, channel, target } = this.#parts;
    const name = parsePath(target.path);
    try {
      const watches = readingsOf(name).map(({ service, tag }) =>
        registry.watch(service, { ...watchOptions(options), ...(tag !== undefined && { tag }) }),
      );
      this.#subscription = combineLatest(watches).subscribe((changes) => {
        const size = changes.reduce((sum, { instances }) => sum + instances.length, 0);
        channel.updates.run(size, () => this.#update(name, changes));
      });
      // A call has woken the channel, and waits for the first list.
      channel.updates.flush();
    } catch (error) {
      // The target is not a valid service name. That is reported once.
      this.#subscription = Subscription.EMPTY;
      this.#failLater(errorMessage(error));
    }
  }

  #update(name: ServiceName, changes: readonly ChangeSet[]): void {
    const { registry, channel } = this.#parts;
    const meant = meaningOf(name, registry).service;
    const usable = changes.find(({ service }) => service === meant)?.instances ?? [];
    const { instances, whyEmpty } = narrowed(usable, this.#parts);
    const isChanged = !isSame(this.#latest, instances) || whyEmpty !== this.#whyEmpty;
    [this.#latest, this.#whyEmpty] = [instances, whyEmpty];
    channel.instances = instances;
    if (isChanged) this.#reportLater();
  }

  /** Reports the instances asynchronously, because the balancers of grpc-js expect no list from inside `updateResolution`. */
  #reportLater(): void {
    const { registry } = this.#parts;
    const isUnknown = this.#latest?.length === 0 && registry.isReady === false;
    const due = isUnknown ? readyOrLate(registry, readyMsMax) : undefined;
    this.#later(() => {
      this.#report(this.#latest ?? []);
    }, due);
  }

  #failLater(details: string): void {
    this.#later(() => {
      this.#parts.listener(unavailable(details), {}, this.#parts.config, '');
    });
  }

  #later(report: () => void, due = Promise.resolve()): void {
    this.#reports += 1;
    const number = this.#reports;
    // `due` never rejects.
    void due.then(() => {
      if (number === this.#reports) report();
    });
  }

  #report(instances: readonly ServiceInstance[]): void {
    const { channel, listener, config } = this.#parts;
    const note = `${instances.length} instances in the registry`;
    const endpoints = instances.map(endpointOf);
    listener({ ok: true, value: endpoints }, { [instancesKey]: channel }, config, note);
    if (endpoints.length > 0) return;
    // With an empty list, `round_robin` would queue the calls until their deadline. So report an error too, which makes
    // the calls fail immediately.
    listener(unavailable(this.#whyEmpty), {}, config, note);
  }
}

/** The watch itself has no `where`, because it would report neither the rejected instances nor a recovery from an error. */
function narrowed(
  usable: readonly ServiceInstance[],
  { where, target, options }: ResolverParts,
): { readonly instances: readonly ServiceInstance[]; readonly whyEmpty: string } {
  const instances = where ? usable.filter(where.accepts) : usable;
  const error = where?.errorAmong(() => usable);
  if (error !== undefined) return { instances: [], whyEmpty: error.message };
  if (instances.length > 0) return { instances, whyEmpty: '' };
  const counts = where ? `; ${usable.length} found${rejectedText(usable.length)}` : '';
  // The watch does not report changes in other zones, so a count of their instances would go stale.
  const zone = options.zone === undefined ? '' : ` in the zone ${options.zone}`;
  const whyEmpty = `No instance of ${target.path}${zone} can be used now${counts}. See whether it is registered and its checks pass, or set waitForReady.`;
  return { instances, whyEmpty };
}

function watchOptions({ healthy, zone, settleMs }: ResolverOptions): WatchOptions {
  return {
    hasPort: true,
    ...(healthy !== undefined && { healthy }),
    ...(zone !== undefined && { zone }),
    ...(settleMs !== undefined && { settleMs }),
  };
}

function unavailable(details: string): Parameters<Listener>[0] {
  return {
    ok: false,
    error: { code: status.UNAVAILABLE, details, metadata: new Metadata() },
  };
}

/** Parses the path of a target: `log` or `<tag>.log`. */
function parsePath(path: string): ServiceName {
  const dot = path.lastIndexOf('.');
  return { service: path.slice(dot + 1), tag: dot === -1 ? undefined : path.slice(0, dot) };
}

/** Whether both lists have the same nodes at the same addresses. Other changes need not be reported to the channel. */
function isSame(
  before: readonly ServiceInstance[] | undefined,
  now: readonly ServiceInstance[],
): boolean {
  const placeOf = (one: ServiceInstance): string => `${one.node} ${addressOf(one)}`;
  if (before?.length !== now.length) return false;
  return now.every((one, index) => {
    const old = before[index] as ServiceInstance;
    return one === old || placeOf(one) === placeOf(old);
  });
}
