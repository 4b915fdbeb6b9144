/** Advances a fake clock in steps, so that a fake server can answer in between. */

import { waitFor } from '../../support/results/wait-for.ts';
import type { FakeClock } from '../../support/fakes/fake-clock.ts';

/** Lets time pass until something is so. */
export async function passUntil(clock: FakeClock, check: () => boolean): Promise<void> {
  await waitFor(() => {
    if (check()) return true;
    clock.pass(1_000);
    return false;
  });
}

/** Lets time pass while the server answers. */
export async function pass(clock: FakeClock, ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 500) {
    clock.pass(500);
    await new Promise(setImmediate);
  }
}

/** Returns a registry's `pause` that follows a fake clock. */
export function pauseOn(clock: FakeClock) {
  return (ms: number, signal: AbortSignal | undefined): Promise<void> =>
    new Promise((resolve, reject) => {
      const onAbort = (): void => {
        cancel();
        reject(signal?.reason as Error); // What the registry itself gave.
      };
      const cancel = clock.after(ms, () => {
        signal?.removeEventListener('abort', onAbort);
        resolve();
      });
      signal?.addEventListener('abort', onAbort, { once: true });
    });
}
