/**
 * Caches the outputs of this node's checks. The engine pushes the gossiped state to the main thread, but that state
 * contains no outputs. So the main thread has to fetch the outputs from the engine's thread.
 */

import { isDeepStrictEqual } from 'node:util';

import type { CheckOutput } from '../../model/services/service.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { ServiceChanges } from '../../registry/view/service-index.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import { processNow } from '../../system/time/process-now.ts';
import { within } from '../../system/time/within.ts';

type InstanceName = Pick<ServiceInstance, 'node' | 'id'>;

type LastResult = Pick<CheckOutput, 'status' | 'output'>;

/** The age at which cached check outputs are refreshed. If a check's status changes, the refresh happens sooner. */
const outputsAgeMsMax = 1_000;

/**
 * Maximum number of services in one periodic refresh. Services that have changed do not count towards the limit. The
 * engine's thread supplies the check outputs, so a large refresh could delay gossip.
 */
const outputsTurnMax = 64;

/** Maximum time that a response waits for check outputs. Fetching them can be slow while the worker thread restarts. */
const outputsWaitMsMax = 100;

/** Whether the responses with this blocking-query key may contain check outputs. Those of `catalog/…` never do. */
export function showsOutputs(key: string): boolean {
  return !/^(?:nodes|services?|offers)(?:\/|$)/.test(key);
}

export class OutputCache {
  readonly node: string;
  readonly #registry: ServiceRegistry;
  /** The fetched outputs of each service, by the names of its checks. */
  readonly #reported = new Map<string, ReadonlyMap<string, LastResult>>();
  /** The time of the last periodic refresh of the check outputs. */
  #askedAt = Number.NEGATIVE_INFINITY;
  /** The ids of the services that have changed since the last refresh. Their cached outputs might be stale. */
  readonly #changed = new Set<string>();
  #asking: Promise<void> | undefined;
  /** A counter that increases whenever a check may have a new output. */
  revision = 0;
  /** For each service id, the `revision` at which the service's check outputs last changed. */
  readonly #revisions = new Map<string, number>();

  constructor(node: string, registry: ServiceRegistry) {
    this.node = node;
    this.#registry = registry;
  }

  /** Returns the output of a local health check. {@link refresh} updates the cache. */
  outputOf({ node, id }: InstanceName, check: string): LastResult | undefined {
    if (node !== this.node) return undefined;
    return this.#reported.get(id)?.get(check) ?? this.#lastReport(id, check);
  }

  /** Marks each local service that has changed, so that the next refresh includes that service. */
  changed(services: ServiceChanges): void {
    for (const changes of services.values()) {
      for (const { before, now } of changes) {
        const instance = now ?? before;
        if (instance?.node !== this.node) continue;
        if (this.#registry.own.get(instance.id)?.instance === undefined) this.#forget(instance.id);
        else this.#changed.add(instance.id);
      }
    }
  }

  /** Drops the cached check outputs of a service. Call it when a check's output changes but its status does not. */
  forgetOutputs(id: string): void {
    this.#reported.delete(id);
    this.#changed.add(id);
    this.#touch(id);
  }

  /** Returns a number that increases whenever the check outputs of this service might have changed. */
  revisionOf(id: string): number {
    return this.#revisions.get(id) ?? 0;
  }

  /**
   * Whether the cached check outputs are fresh enough for a response. This method also starts a background refresh
   * before the outputs get too old, so that frequent requests do not have to wait.
   */
  isCurrent(): boolean {
    if (this.#isIdle) return true;
    const ageMs = processNow() - this.#askedAt;
    if (this.#changed.size > 0 || ageMs >= 2 * outputsAgeMsMax) return false;
    if (ageMs >= outputsAgeMsMax) void this.refresh();
    return true;
  }

  /** Fetches the check outputs that might be stale. Never rejects, and takes at most 100 ms. */
  async refresh(): Promise<void> {
    const ids = this.#toAsk();
    if (ids.length > 0) {
      const asking = this.#ask(ids).finally(() => {
        if (this.#asking === asking) this.#asking = undefined;
      });
      this.#asking = asking;
    }
    if (this.#asking === undefined) return;
    await within(outputsWaitMsMax, this.#asking);
  }

  /** Whether this node has neither services nor checks. */
  get #isIdle(): boolean {
    return this.#registry.registrations.size === 0 && this.#registry.own.all.length === 0;
  }

  /** The unexpired report of a TTL check. A client reads what it has just reported, even if the thread is slow. */
  #lastReport(id: string, check: string): LastResult | undefined {
    const registration = this.#registry.own.get(id);
    const report = registration?.saved?.reports.find((one) => one.check === check);
    const probe = registration?.specs.find(({ name }) => name === check)?.probe;
    if (report === undefined || probe?.kind !== 'ttl') return undefined;
    return Date.now() < report.at + probe.ttlMs ? report : undefined;
  }

  #touch(id: string): void {
    this.revision += 1;
    this.#revisions.set(id, this.revision);
  }

  #forget(id: string): void {
    this.#changed.delete(id);
    this.#revisions.delete(id);
    this.#reported.delete(id);
  }

  /**
   * Returns the ids of the services to refresh. The result always includes the changed services. At most once per
   * second, the result also includes the services with the oldest outputs.
   */
  #toAsk(): readonly string[] {
    if (this.#isIdle) return [];
    const ids = [...this.#changed];
    this.#changed.clear();
    if (processNow() - this.#askedAt < outputsAgeMsMax) return ids;
    this.#askedAt = processNow();
    // A periodic refresh examines all services, so it also retries the services whose last fetch failed.
    for (const { id } of this.#registry.own.all) if (!this.#reported.has(id)) ids.push(id);
    return [...new Set([...ids, ...this.#reported.keys().take(outputsTurnMax)])];
  }

  async #ask(ids: readonly string[]): Promise<void> {
    const asked = ids.map(async (id) => {
      try {
        const fetched = await this.#registry.outputs({ node: this.node, id });
        const outputs = new Map(
          fetched.map(({ name, status, output }) => [name, { status, output }]),
        );
        if (!isDeepStrictEqual(outputs, this.#reported.get(id))) this.#touch(id);
        // Delete the entry before setting it, so that the map stays ordered by age.
        this.#reported.delete(id);
        this.#reported.set(id, outputs);
      } catch {
        // The fetch failed because the service has just been deregistered, or because the node has shut down.
        this.#reported.delete(id);
      }
    });
    await Promise.all(asked);
  }
}
