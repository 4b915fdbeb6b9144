/** Lets clients ask the node's failure detector about the machine of an instance. */

import { quietMs } from '../core/scaling.ts';
import type { NodeInternals } from '../node/internals.ts';
import type { Reachability } from './api.ts';

export function reachabilityOf({ commands, timing }: NodeInternals): Reachability {
  return {
    quietMs: quietMs(timing),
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
