/** A faster look-up, for clients that need one on every request. Caches the parsed options and matching instances. */

import type { ResolveOptions, ServiceInstance, ServiceMeta } from '../api.ts';
import { ranked } from './ranking.ts';
import type { ReadTarget } from './reader.ts';
import { resolveRequest, withMinHealthy } from './resolve-request.ts';
import type { ResolveRequest } from './resolve-request.ts';
import { orderContext } from './resolve.ts';
import type { ResolveTools } from './resolve.ts';
import { lazilyInOrder } from './strategies.ts';

/** A reusable look-up. The query needs no disposal, because it holds no subscription. Each call reads current data. */
export class PreparedQuery {
  /** The zone of the registry, which the strategy `zone-first` prefers. */
  readonly ownZone: string;
  readonly #target: ReadTarget<ServiceMeta>;
  readonly #request: ResolveRequest;
  readonly #tools: ResolveTools;
  /** The service's instances at the last read. `#instances` and `#best` are computed from this array. */
  #listed: readonly ServiceInstance[] = [];
  #instances: readonly ServiceInstance[] = [];
  /** The matching instances with the best health. The strategy chooses among these. */
  #best: readonly ServiceInstance[] | undefined;
  #holdersOf: ((key: string) => readonly ServiceInstance[]) | undefined;

  /** @throws FolkmootError `ERR_OPTION`. */
  constructor(target: ReadTarget<ServiceMeta>, options: ResolveOptions, tools: ResolveTools) {
    this.#target = target;
    this.#request = resolveRequest(withMinHealthy(options, target.minHealthy));
    this.#tools = tools;
    this.ownZone = tools.zone;
  }

  /** Whether the service has an instance, in any state. */
  get isRegistered(): boolean {
    return this.listed.length > 0;
  }

  /** The candidates for `resolve`, before the strategy orders them. The array is cached until the service changes. */
  get instances(): readonly ServiceInstance[] {
    this.#refresh();
    return this.#instances;
  }

  /** The candidates with the best health. */
  get healthiest(): readonly ServiceInstance[] {
    this.#refresh();
    return this.#best ?? [];
  }

  /** All instances of the service, in any state. */
  get listed(): readonly ServiceInstance[] {
    return this.#target.read();
  }

  /** Replaces rendezvous hashing, for a service whose keys belong to the holders of their partitions. */
  routeKeysBy(holdersOf: (key: string) => readonly ServiceInstance[]): void {
    this.#holdersOf = holdersOf;
  }

  /** Yields what `resolve` would return, and orders only as far as the caller reads. A `key` replaces the strategy. */
  *ordered(key?: string): Generator<ServiceInstance> {
    if (key !== undefined && this.#holdersOf !== undefined) {
      yield* this.#holdersOf(key);
      return;
    }
    const request: ResolveRequest =
      key === undefined
        ? this.#request
        : { ...this.#request, strategy: 'rendezvous', near: undefined, key };
    const { fit, fitCount, others } = ranked(this.#target, request);
    const context = orderContext(this.#target.service, request, fit, this.#tools);
    let left = Math.max(fitCount, request.minHealthy);
    for (const level of left > fitCount ? [...fit, ...others()] : fit) {
      for (const instance of lazilyInOrder(request.strategy, level, context)) {
        if (left === 0) return;
        left -= 1;
        yield instance;
      }
    }
  }

  #refresh(): void {
    const listed = this.#target.read();
    if (listed === this.#listed) return;
    const { minHealthy } = this.#request;
    const { fit, fitCount, others } = ranked(this.#target, this.#request);
    const levels = minHealthy > fitCount ? [...fit, ...others()] : fit;
    this.#listed = listed;
    this.#instances = new Array<ServiceInstance>().concat(...levels);
    this.#best = levels[0];
  }
}
