/** `folkmoot-keys`: Serf's `list-keys`, together with what that command leaves out of the members' answers. */

import type { FolkmootNode } from '../../../node/api.ts';
import { keyError } from '../serf-words.ts';
import type { RpcExtension } from '../server/extensions.ts';

type Pairs<T> = readonly (readonly [string, T])[];

export interface KeysRequest {
  /** The key for `startedWith`, in base64. */
  readonly key?: string | undefined;
}

/** A `KeyReport` as JSON. */
export interface KeysResponse {
  /** The error of `list-keys`; empty if all members have listed their keys. */
  readonly error: string;
  readonly nodes: number;
  readonly responses: number;
  readonly messages: Pairs<string>;
  readonly keys: Pairs<number>;
  readonly primaryKeys: Pairs<number>;
  /** An older agent leaves it out. */
  readonly startedWith?: Pairs<boolean>;
}

export function keysCommand(node: FolkmootNode): RpcExtension {
  return {
    ask: async (request): Promise<KeysResponse> => {
      const { key }: KeysRequest = request ?? {};
      const report = await node.keys.list({ key, allowPartial: true });
      return {
        error: keyError(report),
        nodes: report.nodes,
        responses: report.responses,
        messages: [...report.messages],
        keys: [...report.keys],
        primaryKeys: [...report.primaryKeys],
        startedWith: [...(report.startedWith ?? [])],
      };
    },
  };
}
