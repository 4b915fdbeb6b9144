/** A faster `pick`, for clients that call it on every request. Caches the parsed options and matching instances. */

import type { ResolveOptions, ServiceInstance, ServiceMeta } from '../api.ts';
import { ranked } from './ranking.ts';
import type { ReadTarget } from './reader.ts';
import { resolveRequest, withMinHealthy } from './resolve-request.ts';
import type { ResolveRequest } from './resolve-request.ts';
import { orderContext } from './resolve.ts';
import type { ResolveTools } from './resolve.ts';
import { firstInOrder, inOrder } from './strategies.ts';

/** A reusable `pick`. The query needs no disposal, because it holds no subscription. Each call reads current data. */
export class PreparedQuery {
  readonly #target: ReadTarget<ServiceMeta>;
  readonly #request: ResolveRequest;
  readonly #tools: ResolveTools;
  /** The service's instances at the last read. `#instances` and `#best` are computed from this array. */
  #listed: readonly ServiceInstance[] = [];
  #instances: readonly ServiceInstance[] = [];
  /** The matching instances with the best health. The strategy chooses among these. */
  #best: readonly ServiceInstance[] | undefined;

  /** For the strategy `random`: the instances that have not yet been picked in this round, in random order. */
  #round: ServiceInstance[] = [];
  /** For the strategy `round-robin`: the number of earlier picks. */
  #turns = 0;

  /** @throws FolkmootError `ERR_OPTION`. */
  constructor(target: ReadTarget<ServiceMeta>, options: ResolveOptions, tools: ResolveTools) {
    this.#target = target;
    this.#request = resolveRequest(withMinHealthy(options, target.minHealthy));
    this.#tools = tools;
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

  /**
   * Picks an instance. The strategy `random` picks every instance once, in random order, before it starts a new round.
   * With independent random picks, a request would often go to an instance that is still handling an earlier request.
   * The client would then need a second connection to that instance.
   */
  pick(): ServiceInstance | undefined {
    this.#refresh();
    if (this.#round.length > 0 || this.#best === undefined) return this.#round.pop();
    const { strategy } = this.#request;
    if (strategy === 'round-robin') return this.#best[this.#turns++ % this.#best.length];
    const context = orderContext(this.#target.service, this.#request, this.#tools);
    if (strategy !== 'random') return firstInOrder(strategy, this.#best, context);
    this.#round = [...inOrder(strategy, this.#best, context)];
    return this.#round.pop();
  }

  #refresh(): void {
    const listed = this.#target.read();
    if (listed === this.#listed) return;
    const { minHealthy } = this.#request;
    const { fit, fitCount, others } = ranked(listed, this.#request);
    const levels = minHealthy > fitCount ? [...fit, ...others] : fit;
    this.#listed = listed;
    this.#instances = new Array<ServiceInstance>().concat(...levels);
    this.#best = levels[0];
    this.#round = [];
  }
}
