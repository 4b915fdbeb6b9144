/** Lets clients ask the node's failure detector whether the machine of an instance still answers. */

import type { NodeInternals } from '../node/internals.ts';
import type { Reachability } from './api.ts';

/** How long a client waits for a response before calling `isSilent`, as a fraction of the probe timeout. */
const quietShare = 0.3;

/** A client repeats a probe for as long as the member is silent. So a dropped member is not probed. */
export function reachabilityOf(
  { commands, timing }: NodeInternals,
  isDropped: (name: string) => boolean,
): Reachability {
  return {
    quietMs: Math.ceil(quietShare * timing.probeTimeoutMs),
    isSilent: async (name) => {
      if (isDropped(name)) return false;
      try {
        await commands.admit('probe', undefined);
        return (await commands.run({ kind: 'probe', name })).isSilent;
      } catch {
        // This node has stopped or lost its worker thread, so it cannot tell whether the member is silent.
        return false;
      }
    },
  };
}
