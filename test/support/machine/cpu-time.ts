/** How long this process has computed: other than the wall clock it does not count waiting for a core. */

/** Milliseconds of CPU time so far, user and system. */
export function cpuTimeMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}
