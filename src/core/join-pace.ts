/** How many addresses a node dials at once when it joins, and how soon it adds more. */

import type { ProtocolTiming } from './options.ts';

/** Addresses that are tried at once. */
export const joinConcurrencyMax = 256;

/** How long a join waits for silent targets before it dials additional ones. */
export function widenAfterMs({ probeTimeoutMs }: Pick<ProtocolTiming, 'probeTimeoutMs'>): number {
  return probeTimeoutMs / 5;
}
