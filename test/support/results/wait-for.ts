/** Waiting for a condition instead of for time: what is awaited is named, and so is what came instead. */

export interface Wait {
  /** What is waited for, as a clause: "all six list all six". Default: the check as it is written. */
  readonly describe?: string;
  readonly deadlineMs?: number;
  /** Default: soon at first, then less and less often. */
  readonly everyMs?: number;
}

const firstGapMs = 5;
const lastGapMs = 100;

/**
 * Polls `check` until it returns something truthy, and returns that. A check that throws (a failed
 * `expect`) is tried again too; after the deadline its last error is the cause of the timeout.
 */
export async function waitFor<T>(
  check: () => T | Promise<T>,
  { describe = String(check), deadlineMs = 20_000, everyMs }: Wait = {},
): Promise<Exclude<NonNullable<T>, false>> {
  const startedAt = performance.now();
  for (let gapMs = everyMs ?? firstGapMs; ; gapMs = everyMs ?? Math.min(2 * gapMs, lastGapMs)) {
    const { value, error } = await attempt(check);
    if (value) return value as Exclude<NonNullable<T>, false>;
    if (performance.now() - startedAt > deadlineMs) {
      const last = error instanceof Error ? error.message : `the last answer was ${String(value)}`;
      throw new Error(`not within ${deadlineMs} ms: ${describe}\n${last}`, { cause: error });
    }
    await pause(gapMs);
  }
}

/** The only timer that tests wait for: the gap between two looks at a condition. */
function pause(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms);
  });
}

async function attempt<T>(check: () => T | Promise<T>): Promise<{ value?: T; error?: unknown }> {
  try {
    return { value: await check() };
  } catch (error) {
    return { error };
  }
}
