/**
 * Maps each host name to its `Chooser`, which picks the instances. Each HTTP client has one router. The router also
 * holds the state that all its choosers share.
 */

import type { Random } from '../model/random.ts';
import { BoundedMap } from './bounded-map.ts';
import { Chooser } from './chooser.ts';
import type { SharedState } from './chooser.ts';
import { askedForOptions, demandRegistry } from './client-options.ts';
import type { ResolvedClientOptions, ServiceReader } from './client-options.ts';
import { Ejections } from './ejections.ts';
import { InstanceRecords } from './instance-records.ts';
import { PollGate } from './poll-gate.ts';
import { parseServiceHost } from './service-host.ts';
import { SilenceWatch } from './silence-watch.ts';
import { warnOnce } from './unused-options.ts';

/** Maximum number of host names whose `Chooser` is cached. When the cache is full, the oldest entry is dropped. */
const choosersMax = 1_024;

export class Router {
  readonly silences: SilenceWatch;
  readonly ejections: Ejections;
  readonly gate: PollGate;
  readonly #shared: SharedState;
  readonly #choosers = new BoundedMap<string, Chooser>(choosersMax);

  /** @throws FolkmootError `ERR_OPTION` for options that the registry refuses. */
  constructor(
    registry: ServiceReader,
    options: ResolvedClientOptions,
    now: () => number = () => performance.now(),
    random: Random = Math.random,
  ) {
    // This call only validates the options. An invalid option then fails here, instead of at the first request.
    demandRegistry(registry, 'resolve').resolve(askedForOptions, {
      ...options.selection,
      ...options.order,
    });
    for (const warning of options.warnings) warnOnce(registry, warning);
    this.silences = new SilenceWatch(registry, options, now);
    const records = new InstanceRecords();
    this.ejections = new Ejections(records, options.ejectMs, now);
    this.gate = new PollGate(now);
    const { silences } = this;
    this.#shared = { registry, options, now, random, silences, records, waiting: 0 };
  }

  /** Returns the object that picks instances for a host name, or `undefined` if the name is not a service. */
  chooserOf(host: string): Chooser | undefined {
    const known = this.#choosers.get(host);
    if (known !== undefined) return known;
    const target = parseServiceHost(host, this.#shared.options.suffix);
    if (target === undefined) return undefined;
    // A `Chooser` may already exist for the normalised host name (lower case, without a final dot).
    const chooser = this.#choosers.get(target.host) ?? new Chooser(target, this.#shared);
    if (this.#choosers.size === choosersMax && !this.#choosers.has(target.host)) {
      const message = `A client calls more than ${choosersMax} service names, and forgets the turns and retry budgets of the oldest. Use several clients.`;
      warnOnce(this.#shared.registry, message, 'FOLKMOOT_MANY_NAMES');
    }
    this.#choosers.set(target.host, chooser);
    return chooser;
  }
}
