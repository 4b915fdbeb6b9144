/** Opens the registry in which the servers and producers find each other. */

import type { FolkmootNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import type { Registry } from 'folkmoot/registry';

/**
 * To move the log to Consul, return `connectConsul({ name: node.name })` instead, and leave out `--join`. The same
 * goes for `connectEtcd` and `connectZooKeeper`.
 */
export async function openRegistry(node: FolkmootNode): Promise<Registry> {
  return createRegistry(node);
}
