/** Lets clients wait for a registry that does not know the services of its cluster yet. */

import type { ServiceReader } from './client-options.ts';

/** Resolves when the registry is ready or has ended, after `msMax`, or when the signal is aborted. */
export async function readyOrLate(
  registry: ServiceReader,
  msMax: number,
  signal?: AbortSignal,
): Promise<void> {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), msMax);
  const signals = signal === undefined ? [late.signal] : [late.signal, signal];
  // Errors are ignored: the caller goes on with the instances that are known, and reports an error if there are none.
  await registry.ready?.({ signal: AbortSignal.any(signals) }).catch(() => undefined);
  clearTimeout(timer);
}
