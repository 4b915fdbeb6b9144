/** `folkmoot-refusals`: counts the input that this agent has refused since its start, by reason. */

import type { FolkmootNode } from '../../../node/api.ts';
import type { RpcExtension } from '../server/extensions.ts';
import type { RpcServerStats } from '../server/rpc-server.ts';

/**
 * Counts of refused input, by group and then by reason.
 * The groups `unreadable` and `disbelieved` omit the reasons whose count is 0.
 */
export type RefusalsResponse = Readonly<Record<string, Readonly<Record<string, number>>>>;

export interface RefusalCounters {
  readonly node: FolkmootNode;
  /** Returns the statistics of the RPC server. Call it only after the server has opened. */
  readonly rpcStats: () => RpcServerStats;
  /** The mDNS discovery, which counts the messages that it ignores. `undefined` if the node does not use mDNS. */
  readonly discovery?:
    { readonly stats: { readonly unreadable: number; readonly unanswered: number } } | undefined;
}

export function refusalsCommand(context: RefusalCounters): RpcExtension {
  return {
    ask: async (): Promise<RefusalsResponse> => {
      const { wireDrops, drops, acceptErrors, sendErrors, coordinatesRejected, catalogue } =
        await context.node.stats();
      const { overflowed, refused, wrongKeys, commandsRefused, recordsDropped, acceptsFailed } =
        context.rpcStats();
      return {
        unreadable: wireDrops,
        disbelieved: drops,
        node: { acceptErrors, sendErrors, coordinatesRejected },
        ...(catalogue !== undefined && {
          catalogue: { refused: catalogue.refused, gaps: catalogue.gaps },
        }),
        rpc: { overflowed, refused, wrongKeys, commandsRefused, recordsDropped, acceptsFailed },
        ...(context.discovery !== undefined && { mdns: { ...context.discovery.stats } }),
      };
    },
  };
}
