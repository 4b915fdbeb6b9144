/** What the scenarios share: their options, their clean-up, and clients that keep working until the power goes. */

import { Resources } from '../../support/processes/resources.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import type { FileSystem } from './disk.ts';

export interface Play {
  readonly fileSystem: FileSystem;
  readonly cuts: number;
  readonly seed: number;
}

/** This only ends a wait that hangs. */
export const patience = { deadlineMs: 120_000 };

/** Does what `await using` does, which the loader of the stress scenarios cannot compile. */
export async function withResources<T>(use: (resources: Resources) => Promise<T>): Promise<T> {
  const resources = new Resources();
  try {
    return await use(resources);
  } finally {
    await resources[Symbol.asyncDispose]();
  }
}

/** `isOn` tells whether the power is still on. A later answer confirms nothing, because the disk may be gone. */
export type Step = (isOn: () => boolean) => Promise<unknown>;

/** Repeats each step until `until` resolves, and then calls `cut` while requests are still on their way. */
export async function cutUnderLoad(
  steps: readonly Step[],
  until: () => Promise<unknown>,
  cut: () => Promise<void>,
): Promise<void> {
  let isOn = true;
  // A step can be refused, for example while a partition moves.
  const repeat = (step: Step) =>
    waitFor(async () => !isOn || void (await step(() => isOn)), {
      deadlineMs: Infinity,
      everyMs: 5,
    });
  const loops = steps.map(repeat);
  try {
    await until();
  } finally {
    isOn = false;
  }
  await cut();
  await Promise.all(loops);
}
