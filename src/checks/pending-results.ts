/**
 * Delays the publication of a check's new status until the main thread has stored it. Otherwise an agent that is killed
 * in between would restart with an older status than the cluster has seen. The delay is limited, so that a stuck disk
 * or a blocked main thread cannot hide a result.
 */

import { Deferred } from '../utils/deferred.ts';
import type { PendingResult } from '../model/checks/pending-result.ts';
import type { CheckStatus } from '../model/services/service.ts';
import type { RunningCheck, TimerFunctions } from './running-check.ts';

/** Maximum time for which a status that is worse than the published one waits for the disk. */
export const worseDelayMsMax = 250;

/** Maximum time for which any other status waits for the disk. */
export const betterDelayMsMax = 2_000;

const severity: Readonly<Record<CheckStatus, number>> = { passing: 0, warning: 1, critical: 2 };

interface Pending {
  readonly result: PendingResult;
  readonly timer: unknown;
  readonly published: Deferred<unknown>;
  /** Whether the main thread has taken the result, and is storing it. */
  isTaken: boolean;
}

export class PendingResults {
  readonly #clock: TimerFunctions;
  readonly #publish: (id: string) => Promise<unknown>;
  readonly #pending = new Map<RunningCheck, Pending>();
  /** For each check, the publication of its latest status. */
  readonly #publications = new WeakMap<RunningCheck, Promise<unknown>>();
  /** Whether the main thread stores results. Until it first asks for results, nothing is delayed. */
  #isStored = false;
  #arrival: Deferred | undefined;

  /** `publish` writes the record of an instance to the catalogue, and never rejects. */
  constructor(clock: TimerFunctions, publish: (id: string) => Promise<unknown>) {
    this.#clock = clock;
    this.#publish = publish;
  }

  /** Takes the new status of a check of the instance `id`, and publishes it now or later. */
  add(id: string, check: RunningCheck): void {
    const { status, output } = check.latest;
    const result = { id, check: check.spec.name, status, output };
    if (!this.#isStored) {
      check.show(status);
      this.#publications.set(check, this.#publish(id));
      return;
    }
    // Publish a status that is still pending, or a check that flaps faster than the disk writes would never change. But do
    // not call a service healthy that has failed since.
    void this.#release(check, status !== 'critical');
    const isWorse = severity[status] > severity[check.summary.status];
    const waitMs = isWorse ? worseDelayMsMax : betterDelayMsMax;
    const timer = this.#clock.setTimeout(() => void this.#release(check), waitMs);
    const published = new Deferred<unknown>();
    this.#publications.set(check, published.promise);
    this.#pending.set(check, { result, timer, published, isTaken: false });
    this.#arrival?.resolve();
  }

  /** Resolves when the latest status of the check is published. */
  async published(check: RunningCheck): Promise<void> {
    await this.#publications.get(check);
  }

  /** Waits until at least one result is pending, and returns all pending results. */
  async take(): Promise<readonly PendingResult[]> {
    this.#isStored = true;
    if (this.#pending.size === 0) await (this.#arrival = new Deferred()).promise;
    for (const pending of this.#pending.values()) pending.isTaken = true;
    return Array.from(this.#pending.values(), ({ result }) => result);
  }

  /** Publishes the results that {@link take} has returned. Resolves when they are in the catalogue. */
  async releaseTaken(): Promise<void> {
    const taken = [...this.#pending].filter(([, { isTaken }]) => isTaken);
    await Promise.all(taken.map(([check]) => this.#release(check)));
  }

  /** Drops the pending results, and ends all waiting. */
  close(): void {
    for (const { timer, published } of this.#pending.values()) {
      this.#clock.clearTimeout(timer);
      published.resolve(undefined);
    }
    this.#pending.clear();
    this.#arrival?.resolve();
  }

  async #release(check: RunningCheck, isShown = true): Promise<void> {
    const pending = this.#pending.get(check);
    if (pending === undefined) return;
    this.#pending.delete(check);
    this.#clock.clearTimeout(pending.timer);
    if (isShown) check.show(pending.result.status);
    pending.published.resolve(await this.#publish(pending.result.id));
  }
}
