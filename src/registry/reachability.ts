/** Lets clients ask the node's failure detector about the machine of an instance. */

import type { NodeInternals } from '../node/internals.ts';
import type { Reachability } from './api.ts';

/** Share of the probe timeout for which requests must go unanswered before a probe is worth its packets. */
const quietShare = 0.3;

export function reachabilityOf({ commands, timing }: NodeInternals): Reachability {
  return {
    quietMs: Math.ceil(quietShare * timing.probeTimeoutMs),
    isSilent: async (name) => {
      try {
        await commands.admit('probe', undefined);
        return (await commands.run({ kind: 'probe', name })).isSilent;
      } catch {
        // A node that has stopped, or has lost its thread, knows nothing about other machines.
        return false;
      }
    },
  };
}
