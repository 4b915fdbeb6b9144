/** `folkmoot-keys`: Serf's `list-keys`, together with the primary keys, which that command leaves out. */

import type { FolkmootNode } from '../../../node/api.ts';
import { keyError } from '../serf-words.ts';
import type { RpcExtension } from '../server/extensions.ts';

type Pairs<T> = readonly (readonly [string, T])[];

/** A `KeyReport` as JSON. */
export interface KeysAnswer {
  /** The error of `list-keys`; empty if all members have listed their keys. */
  readonly error: string;
  readonly nodes: number;
  readonly responses: number;
  readonly messages: Pairs<string>;
  readonly keys: Pairs<number>;
  readonly primaryKeys: Pairs<number>;
}

export function keysCommand(node: FolkmootNode): RpcExtension {
  return {
    ask: async (): Promise<KeysAnswer> => {
      const report = await node.keys.list({ allowPartial: true });
      return {
        error: keyError(report),
        nodes: report.nodes,
        responses: report.responses,
        messages: [...report.messages],
        keys: [...report.keys],
        primaryKeys: [...report.primaryKeys],
      };
    },
  };
}
