/**
 * Limits retries to a percentage of the requests, so that clients do not add load to an overloaded service. The budget
 * counts the requests of the last ten seconds. Counting only requests in flight, as Envoy does, would allow unlimited
 * retries when requests fail quickly.
 */

import { integer } from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';

const windowSeconds = 10;

/** Limits a client's retries, so that they cannot multiply an overload. */
export interface RetryBudgetOptions {
  /** Maximum number of retries, as a percentage of the requests of the last ten seconds. Default 20. */
  readonly budgetPercent?: number;
  /** Number of retries that are always allowed in ten seconds, even if `budgetPercent` allows fewer. Default 3. */
  readonly minRetries?: number;
}

export type ResolvedRetryBudget = Required<RetryBudgetOptions>;

export const retryBudgetOptions = {
  budgetPercent: integer(20, { min: 0 }),
  minRetries: integer(3, { min: 0 }),
} satisfies OptionTable<RetryBudgetOptions>;

/** Counts the events that happened in the last ten seconds. */
class Recent {
  readonly #counts = new Uint32Array(windowSeconds);
  #second = 0;

  add(now: number): void {
    this.#advance(now);
    const at = this.#second % windowSeconds;
    this.#counts[at] = (this.#counts[at] ?? 0) + 1;
  }

  count(now: number): number {
    this.#advance(now);
    return this.#counts.reduce((sum, count) => sum + count, 0);
  }

  #advance(now: number): void {
    const second = Math.floor(now / 1_000);
    if (second - this.#second >= windowSeconds) this.#counts.fill(0);
    else while (this.#second < second) this.#counts[++this.#second % windowSeconds] = 0;
    this.#second = second;
  }
}

/** Limits the retries to a percentage of the requests. Each client has one `RetryBudget` per host name. */
export class RetryBudget {
  readonly #options: ResolvedRetryBudget;
  readonly #now: () => number;
  readonly #ended = new Recent();
  readonly #retries = new Recent();
  #running = 0;

  constructor(options: ResolvedRetryBudget, now: () => number) {
    this.#options = options;
    this.#now = now;
  }

  begin(): void {
    this.#running += 1;
  }

  /** Called once when the request is over. */
  end(): void {
    this.#running -= 1;
    this.#ended.add(this.#now());
  }

  /** Returns whether the budget allows one more retry, and if so counts the retry. */
  retry(): boolean {
    const { budgetPercent, minRetries } = this.#options;
    const now = this.#now();
    const share = Math.floor(((this.#running + this.#ended.count(now)) * budgetPercent) / 100);
    if (this.#retries.count(now) >= Math.max(minRetries, share)) return false;
    this.#retries.add(now);
    return true;
  }
}
