/** An `RpcServer` with this backend and no extensions answers like a Serf agent. */

import type { FolkmootNode } from 'folkmoot';
import type { RpcBackend } from 'folkmoot/rpc';
import { NodeBackend } from '../../../src/ports/rpc/node-backend.ts';

export function backendOf(node: FolkmootNode): RpcBackend {
  return new NodeBackend(node);
}
