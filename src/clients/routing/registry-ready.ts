/** Lets clients wait for a registry that does not know the services of its cluster yet. */

import type { ServiceReader } from '../client-options.ts';

/** Waits until the registry is ready. Also resolves if the registry stops, `msMax` passes, or `signal` aborts. */
export async function readyOrLate(
  registry: ServiceReader,
  msMax: number,
  signal?: AbortSignal,
): Promise<void> {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), msMax);
  const signals = signal === undefined ? [late.signal] : [late.signal, signal];
  // Ignore errors. The caller continues with the known instances, and reports its own error if it finds none.
  await registry.ready?.({ signal: AbortSignal.any(signals) }).catch(() => undefined);
  clearTimeout(timer);
}
