/** Chooses the instance for the next attempt of a request, and remembers those that failed. */

import { FolkmootError } from '../model/error.ts';
import type { Random } from '../model/random.ts';
import type { ResolveOptions, ServiceInstance } from '../registry/api.ts';
import { askedForOptions, demandRegistry } from './client-options.ts';
import type { ResolvedClientOptions, ServiceReader } from './client-options.ts';
import { addressOf, Ejections } from './ejections.ts';
import type { Trial } from './outlier-detector.ts';
import { readyOrLate } from './registry-ready.ts';
import { meaningOf, readingsOf } from './service-host.ts';
import type { ServiceHost, ServiceName } from './service-host.ts';
import { Standing, isSelective } from './standing.ts';
import { countInZone } from './zone-preference.ts';

/** Maximum number of requests that wait for an instance at one time; further ones are refused. */
const waitingMax = 1_024;

/** Maximum number of names whose instances are compared; beyond it, the oldest is forgotten. */
const standingsMax = 1_024;

/** After all ranks of a {@link Standing}. */
const refusingRank = 4;

/**
 * How an attempt ended without an answer. `refused`: no connection, so nothing was sent; `broken`: the
 * connection was lost after something may have been sent.
 */
export type Failure = 'refused' | 'broken';

export interface FailedAttempt {
  readonly instance: ServiceInstance;
  readonly failure: Failure;
  readonly error: unknown;
}

/** Chooses instances for one client, by the registry's order and the client's own failed attempts. */
export class Chooser {
  readonly #registry: ServiceReader;
  readonly #options: ResolvedClientOptions;
  readonly #ejections: Ejections;
  readonly #now: () => number;
  readonly #random: Random;
  /** By the name in the URL, since that decides which instances are compared. */
  readonly #standings = new Map<string, Standing>();
  #waiting = 0;

  /** @throws FolkmootError `ERR_OPTION` for options that the registry refuses. */
  constructor(
    registry: ServiceReader,
    options: ResolvedClientOptions,
    now: () => number,
    random: Random = Math.random,
  ) {
    this.#registry = demandRegistry(registry, 'resolve');
    // Checks the options now, so that invalid ones are not first noticed by a request.
    registry.resolve(askedForOptions, { ...options.selection, ...options.order });
    this.#options = options;
    this.#ejections = new Ejections(options.ejectMs, now);
    this.#now = now;
    this.#random = random;
  }

  /**
   * The instance to try after `attempts`: first one that was not tried yet, ejected ones last; then one whose
   * connection broke, because an idle connection may break although its server is healthy. An instance that
   * refused a connection is not tried again. `undefined` if no instance is left, or `attemptsMax` is reached.
   */
  next(
    target: ServiceHost,
    attempts: readonly FailedAttempt[],
    key?: string,
  ): ServiceInstance | undefined {
    if (attempts.length >= this.#options.attemptsMax) return undefined;
    const standing = this.#standingOf(target);
    const instances = this.#resolve(target, key, standing);
    if (attempts.length === 0) return this.#best(instances, standing);
    const failures = new Map(
      attempts.map(({ instance, failure }) => [addressOf(instance), failure]),
    );
    const fresh = instances.filter((instance) => !failures.has(addressOf(instance)));
    if (fresh.length > 0) return this.#best(fresh, standing);
    return instances.find((instance) => failures.get(addressOf(instance)) === 'broken');
  }

  /** The instance for a hedged copy of a request; `undefined` if all were `asked` already. */
  beside(
    target: ServiceHost,
    asked: readonly ServiceInstance[],
    key?: string,
  ): ServiceInstance | undefined {
    const standing = this.#standingOf(target);
    const addresses = new Set(asked.map(addressOf));
    const fresh = this.#resolve(target, key, standing).filter(
      (one) => !addresses.has(addressOf(one)),
    );
    return this.#best(fresh, standing);
  }

  /**
   * Waits for the registry to be ready, and then for an instance, for `waitMs` at most.
   *
   * @throws FolkmootError `ERR_NO_INSTANCE` when none came, `ERR_OVERLOAD` when too many requests wait; the
   *   signal's reason.
   */
  async wait(target: ServiceHost, signal: AbortSignal): Promise<void> {
    const { waitMs, connectTimeoutMs } = this.#options;
    const isReady = this.#registry.isReady !== false;
    if (waitMs === 0 && isReady) throw this.noInstance(target, []);
    if (this.#waiting >= waitingMax) {
      const message = `${waitingMax} requests wait for instances already. Wait less long (waitMs), or ask less often.`;
      throw new FolkmootError('ERR_OVERLOAD', message, { limit: 'waitingMax', max: waitingMax });
    }
    this.#waiting += 1;
    try {
      if (!isReady) await readyOrLate(this.#registry, connectTimeoutMs, signal);
      await this.#waitForInstance(target, signal);
    } finally {
      this.#waiting -= 1;
    }
  }

  /** Called when a request is sent to an instance; `undefined` if instances are not compared. */
  begin(target: ServiceHost, instance: ServiceInstance): Trial | undefined {
    return this.#standingOf(target)?.begin(instance);
  }

  /** Notes that connecting to an instance has failed. */
  refused(instance: ServiceInstance): void {
    this.#ejections.add(addressOf(instance));
  }

  /** Whether connecting to an instance has failed recently. */
  isEjected(instance: ServiceInstance): boolean {
    return this.#ejections.has(addressOf(instance));
  }

  answered(instance: ServiceInstance): void {
    this.#ejections.delete(addressOf(instance));
  }

  /** The error of a request for which there was no instance, or none that could be reached. */
  noInstance(target: ServiceHost, attempts: readonly FailedAttempt[]): FolkmootError {
    const { host } = target;
    const { service, tag } = meaningOf(target, this.#registry);
    const known = this.#registry.resolve(service, { healthy: false }).length;
    const failures = attempts.map(({ instance: { node, id, ...where }, error }) => ({
      node,
      id,
      address: addressOf(where),
      reason: reasonOf(error),
    }));
    const details = { service, known, ...(tag !== undefined && { tag }), failures };
    const cause = attempts.at(-1)?.error;
    const remedy =
      this.#registry.isReady === false
        ? 'The registry does not have the services of its cluster yet: await registry.ready() first'
        : 'See whether it is registered and its checks pass';
    const message =
      attempts.length === 0
        ? `No instance of ${host} can be used now; ${known} known. ${remedy}, or wait for it (waitMs).`
        : `No instance of ${host} could be reached: ${failures.map(({ address, reason }) => `${address} ${reason}`).join(', ')}. See whether they run and can be reached from here.`;
    return new FolkmootError('ERR_NO_INSTANCE', message, details, { cause });
  }

  async #waitForInstance(target: ServiceHost, signal: AbortSignal): Promise<void> {
    const over = new AbortController();
    const timer = setTimeout(() => {
      over.abort(this.noInstance(target, []));
    }, this.#options.waitMs);
    const options = { signal: AbortSignal.any([signal, over.signal]) };
    try {
      await Promise.race(
        readingsOf(target).map((name) =>
          this.#registry.waitFor(name.service, { ...this.#selection(name), ...options }),
        ),
      );
    } finally {
      clearTimeout(timer);
      over.abort();
    }
  }

  /** Called for each attempt, because the instances may have changed since the last one. */
  #resolve(
    target: ServiceHost,
    key: string | undefined,
    standing: Standing | undefined,
  ): readonly ServiceInstance[] {
    const name = meaningOf(target, this.#registry);
    const instances = this.#registry.resolve(name.service, {
      ...this.#selection(name),
      ...(key === undefined ? this.#options.order : { strategy: 'rendezvous', key }),
    });
    standing?.observe(instances);
    return instances;
  }

  /** The first instance of the best rank. One that could not be connected to comes last. */
  #best(
    instances: readonly ServiceInstance[],
    standing: Standing | undefined,
  ): ServiceInstance | undefined {
    if (this.#ejections.size === 0 && standing === undefined) return instances[0];
    let best: ServiceInstance | undefined;
    let bestRank = Infinity;
    for (const instance of instances) {
      const isRefusing = this.#ejections.has(addressOf(instance));
      const rank = isRefusing ? refusingRank : (standing?.rank(instance) ?? 0);
      if (rank === 0) return instance;
      if (rank < bestRank) [best, bestRank] = [instance, rank];
    }
    return best;
  }

  #standingOf(target: ServiceHost): Standing | undefined {
    const { host } = target;
    if (!isSelective(this.#options)) return undefined;
    const known = this.#standings.get(host);
    if (known !== undefined) return known;
    const [oldest] = this.#standings.keys();
    if (this.#standings.size >= standingsMax && oldest !== undefined) {
      this.#standings.delete(oldest);
    }
    const countAll = (zone: string): number =>
      countInZone(this.#registry, meaningOf(target, this.#registry), zone);
    const standing = new Standing(this.#options, countAll, this.#now, this.#random);
    this.#standings.set(host, standing);
    return standing;
  }

  #selection({ tag }: ServiceName): ResolveOptions {
    return tag === undefined ? this.#options.selection : { ...this.#options.selection, tag };
  }
}

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return 'code' in error && typeof error.code === 'string' ? error.code : error.message;
}
