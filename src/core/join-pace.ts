/** How quickly silent addresses are passed over, by a join and by seeds. */

import type { ProtocolTiming } from './options.ts';

/** Addresses that are tried at once. */
export const joinConcurrencyMax = 256;

/** How long silent targets are waited for before more are tried beside them. */
export function widenAfterMs({ probeTimeoutMs }: Pick<ProtocolTiming, 'probeTimeoutMs'>): number {
  return probeTimeoutMs / 5;
}
