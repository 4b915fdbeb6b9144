/** The limits on how fast a joining node dials addresses. */

import type { ProtocolTiming } from '../options.ts';

/** Maximum number of addresses that a join tries concurrently. */
export const joinConcurrencyMax = 256;

/** How long a join waits for an answer before it dials additional addresses. */
export function widenAfterMs({ probeTimeoutMs }: Pick<ProtocolTiming, 'probeTimeoutMs'>): number {
  return probeTimeoutMs / 5;
}
