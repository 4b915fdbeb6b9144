/**
 * Delays the publication of a check's new status until the main thread has stored it. Otherwise an agent that is killed
 * in between would restart with an older status than the cluster has seen. The delay is limited, so that a stuck disk
 * or a blocked main thread cannot hide a result.
 */

import { Deferred } from '../model/deferred.ts';
import type { HeldResult } from '../model/held-result.ts';
import type { CheckStatus } from '../model/service.ts';
import type { RunningCheck, TimerFunctions } from './running-check.ts';

/** Maximum time for which a status that is worse than the published one waits for the disk. */
export const worseHeldMsMax = 250;

/** Maximum time for which any other status waits for the disk. */
export const betterHeldMsMax = 2_000;

const severity: Readonly<Record<CheckStatus, number>> = { passing: 0, warning: 1, critical: 2 };

interface Held {
  readonly result: HeldResult;
  readonly timer: unknown;
  readonly published: Deferred<unknown>;
  /** Whether the main thread has taken the result, and is storing it. */
  isTaken: boolean;
}

export class HeldResults {
  readonly #clock: TimerFunctions;
  readonly #publish: (id: string) => Promise<unknown>;
  readonly #held = new Map<RunningCheck, Held>();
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
      void this.#publish(id);
      return;
    }
    // Publish a status that is still held, or a check that flaps faster than the disk writes would never change. But do
    // not call a service healthy that has failed since.
    void this.#release(check, status !== 'critical');
    const isWorse = severity[status] > severity[check.summary.status];
    const waitMs = isWorse ? worseHeldMsMax : betterHeldMsMax;
    const timer = this.#clock.setTimeout(() => void this.#release(check), waitMs);
    this.#held.set(check, { result, timer, published: new Deferred(), isTaken: false });
    this.#arrival?.resolve();
  }

  /** Resolves when the latest status of the check is published. */
  async published(check: RunningCheck): Promise<void> {
    await this.#held.get(check)?.published.promise;
  }

  /** Waits until at least one result is held, and returns all held results. */
  async take(): Promise<readonly HeldResult[]> {
    this.#isStored = true;
    if (this.#held.size === 0) await (this.#arrival = new Deferred()).promise;
    for (const held of this.#held.values()) held.isTaken = true;
    return Array.from(this.#held.values(), ({ result }) => result);
  }

  /** Publishes the results that {@link take} has returned. Resolves when they are in the catalogue. */
  async releaseTaken(): Promise<void> {
    const taken = [...this.#held].filter(([, { isTaken }]) => isTaken);
    await Promise.all(taken.map(([check]) => this.#release(check)));
  }

  /** Drops the held results, and ends all waiting. */
  close(): void {
    for (const { timer, published } of this.#held.values()) {
      this.#clock.clearTimeout(timer);
      published.resolve(undefined);
    }
    this.#held.clear();
    this.#arrival?.resolve();
  }

  async #release(check: RunningCheck, isShown = true): Promise<void> {
    const held = this.#held.get(check);
    if (held === undefined) return;
    this.#held.delete(check);
    this.#clock.clearTimeout(held.timer);
    if (isShown) check.show(held.result.status);
    held.published.resolve(await this.#publish(held.result.id));
  }
}
