/**
 * Watches a Consul endpoint with blocking queries (long polling). The watch follows three rules from Consul's
 * documentation: start over if the index decreases, never block on an index below 1, and limit the request rate.
 */

import { TokenBucket } from '../../utils/token-bucket.ts';
import type { ConsulResponse } from './consul-client.ts';

/** Maximum number of responses in a burst, before the rate limit applies. */
export const answersAtOnceMax = 10;
/** The interval between two queries while the rate limit applies. */
export const pacedMs = 1_000;

export interface BlockingQuery {
  /** Blocks until the data is newer than `index`. With index 0, it returns the current data at once. */
  ask(this: void, index: number): Promise<ConsulResponse>;
  /** Called with each response that might have new data. `isBack` is true if Consul's index has decreased. */
  take(this: void, response: ConsulResponse, isBack: boolean): void;
  now(this: void): number;
  pause(this: void, ms: number): Promise<void>;
}

/** Repeats the query until `ask` or `pause` rejects. */
export async function followQuery({ ask, take, now, pause }: BlockingQuery): Promise<never> {
  let index = 0;
  let last = { index: 0, text: '' };
  const budget = new TokenBucket({ perSecond: 1_000 / pacedMs, burst: answersAtOnceMax }, now());
  for (;;) {
    const response = await ask(index);
    const isBack = response.index < last.index;
    // A change of the token's permissions changes the data, but not the index.
    if (index === 0 || response.index !== last.index || response.text !== last.text)
      take(response, isBack);
    index = index > 0 && isBack ? 0 : Math.max(1, response.index);
    last = response;
    budget.spend(1, now());
    const debtMs = budget.waitMs(0, now());
    if (debtMs > 0) await pause(debtMs);
  }
}
