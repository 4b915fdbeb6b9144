/**
 * `throttle` of `node:util` reads the clock of libuv, which cannot be replaced. It would hold back or drop calls that a
 * real server makes, so the run fails as soon as its rate limit applies.
 */

import { FolkmootError } from '../../../model/error.ts';
import { currentProcess } from '../process/virtual-process.ts';
import type { VirtualProcess } from '../process/virtual-process.ts';

interface Throttled {
  (...args: unknown[]): Promise<unknown>;
  readonly activeCount: number;
  readonly pendingCount: number;
  hasImmediateCapacity(): boolean;
}

type Throttle = (
  ...args: [
    work: unknown,
    limit: number,
    intervalMs: number,
    options?: { readonly concurrency?: number; readonly signal?: AbortSignal },
  ]
) => Throttled;

export function failForThrottle(process: VirtualProcess): void {
  const text =
    'throttle of node:util has reached its limit, but it counts real time, and not virtual time. Use a rate limiter that reads Date.now or performance.now.';
  process.world.crashed(new FolkmootError('ERR_OPTION', text, { option: 'throttle' }));
}

/** A delayed call is also noticed by its timer. A dropped one has none. */
export function watchedThrottle(before: Throttle): Throttle {
  return (...args) => {
    const throttled = before(...args);
    const { concurrency = Infinity, signal } = args[3] ?? {};
    const isOverRate = (): boolean =>
      !throttled.hasImmediateCapacity() &&
      throttled.pendingCount === 0 &&
      throttled.activeCount < concurrency &&
      signal?.aborted !== true;
    return new Proxy(throttled, {
      apply(_target, _this, callArgs: unknown[]) {
        const process = currentProcess();
        if (process !== undefined && isOverRate()) failForThrottle(process);
        return throttled(...callArgs);
      },
    });
  };
}
