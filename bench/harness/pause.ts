/** The one place where benchmarks let time pass. */

/** Resolves after `ms` milliseconds. */
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, Math.max(0, ms));
  });
}

/** Waits until `check` says so; `false` if it does not within `deadlineMs`. */
export async function until(
  check: () => boolean | Promise<boolean>,
  deadlineMs: number,
  everyMs = 5,
): Promise<boolean> {
  const endMs = performance.now() + deadlineMs;
  while (!(await check())) {
    if (performance.now() > endMs) return false;
    await pause(everyMs);
  }
  return true;
}
