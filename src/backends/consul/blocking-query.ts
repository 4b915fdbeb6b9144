/**
 * Follows something in Consul by blocking queries, by the rules of Consul's documentation: an index that goes
 * back starts anew, it is never 0 in a query that is to wait, and what changes all the time is polled.
 */

import type { ConsulAnswer } from './consul-client.ts';

/** So many answers may come as fast as they can; then one each `pacedMs`. */
export const answersAtOnceMax = 10;
export const pacedMs = 1_000;

export interface BlockingQuery {
  /** Asks for what is newer than `index`; 0: for what there is now. */
  ask(this: void, index: number): Promise<ConsulAnswer>;
  /** Called with each answer that may be new, at first with `isBack` false. `isBack`: whether the index went back. */
  take(this: void, answer: ConsulAnswer, isBack: boolean): void;
  now(this: void): number;
  pause(this: void, ms: number): Promise<void>;
}

/** Runs until a request fails, or the pause is aborted. */
export async function followQuery({ ask, take, now, pause }: BlockingQuery): Promise<never> {
  let index = 0;
  let last = 0;
  /** When the next answer would be on time if one came each `pacedMs`. */
  let dueAt = now();
  for (;;) {
    const answer = await ask(index);
    const isBack = answer.index < last;
    if (index === 0 || answer.index !== last) take(answer, isBack);
    index = index > 0 && isBack ? 0 : Math.max(1, answer.index);
    last = answer.index;
    dueAt = Math.max(dueAt, now()) + pacedMs;
    const aheadMs = dueAt - now() - answersAtOnceMax * pacedMs;
    if (aheadMs > 0) await pause(aheadMs);
  }
}
