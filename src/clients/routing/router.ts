/**
 * Maps each host name to its `Upstream`, which picks the instances. Each HTTP client has one router. The router also
 * holds the state that all its upstreams share.
 */

import { BoundedMap } from '../../utils/bounded-map.ts';
import type { Random } from '../../utils/random.ts';
import { Upstream } from './upstream.ts';
import type { SharedState } from './upstream.ts';
import { askedForOptions, requireRegistry } from '../client-options.ts';
import type { ResolvedClientOptions, ServiceReader } from '../client-options.ts';
import { Ejections } from '../balancing/ejections.ts';
import { InstanceRecords } from '../balancing/instance-records.ts';
import { PollGate } from '../liveness/poll-gate.ts';
import { parseServiceHost } from './service-host.ts';
import type { ServiceHost } from './service-host.ts';
import { SilenceWatch } from '../liveness/silence-watch.ts';
import { warnOnce } from '../unused-options.ts';

/** Maximum number of host names whose `Upstream` is cached. When the cache is full, the oldest entry is dropped. */
const upstreamsMax = 1_024;

export class Router {
  readonly silences: SilenceWatch;
  readonly ejections: Ejections;
  readonly gate: PollGate;
  readonly #shared: SharedState;
  readonly #upstreams = new BoundedMap<string, Upstream>(upstreamsMax);

  /** @throws FolkmootError `ERR_OPTION` for options that the registry refuses. */
  constructor(
    registry: ServiceReader,
    options: ResolvedClientOptions,
    now: () => number = () => performance.now(),
    random: Random = Math.random,
  ) {
    // This call only validates the options. An invalid option then fails here, instead of at the first request.
    requireRegistry(registry, 'resolve').resolve(askedForOptions, {
      ...options.selection,
      ...options.order,
    });
    for (const warning of options.warnings) warnOnce(registry, warning);
    this.silences = new SilenceWatch(registry, options, now);
    const records = new InstanceRecords();
    this.ejections = new Ejections(records, options.ejectMs, now);
    this.gate = new PollGate(now);
    const { silences } = this;
    this.#shared = { registry, options, now, random, silences, records, waiting: { count: 0 } };
  }

  /** Returns the object that picks instances for a host name, or `undefined` if the name is not a service. */
  upstreamOf(host: string): Upstream | undefined {
    const known = this.#upstreams.get(host);
    if (known !== undefined) return known;
    const target = parseServiceHost(host, this.#shared.options.suffix);
    if (target === undefined) return undefined;
    // An `Upstream` may already exist for the normalised host name (lower case, without a final dot).
    const upstream = this.#upstreams.get(target.host) ?? new Upstream(target, this.#shared);
    if (this.#upstreams.size === upstreamsMax && !this.#upstreams.has(target.host)) {
      const message = `A client calls more than ${upstreamsMax} service names, and forgets the turns and retry budgets of the oldest. Use several clients.`;
      warnOnce(this.#shared.registry, message, 'FOLKMOOT_MANY_NAMES');
    }
    this.#upstreams.set(target.host, upstream);
    return upstream;
  }

  /** Returns a new `Upstream` for another `where`. It shares what the router knows about the instances. */
  upstreamWith(target: ServiceHost, options: ResolvedClientOptions): Upstream {
    return new Upstream(target, { ...this.#shared, options });
  }
}
