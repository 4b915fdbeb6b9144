/** Wraps a node so that its methods always run in the node's simulated process, whoever calls them. */

import type { FolkmootNode } from '../../node/api.ts';
import { currentProcess } from './virtual-process.ts';
import type { VirtualProcess } from './virtual-process.ts';

export function nodeInProcess(node: FolkmootNode, process: VirtualProcess): FolkmootNode {
  return new Proxy(node, {
    get(target, key) {
      const value: unknown = Reflect.get(target, key);
      if (typeof value !== 'function') return value;
      return (...args: unknown[]): unknown => {
        const call = (): unknown => Reflect.apply(value, target, args);
        return currentProcess() === process ? call() : process.run(call);
      };
    },
  });
}
