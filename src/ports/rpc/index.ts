/** The public exports of `folkmoot/rpc`: a client and a server for Serf's RPC protocol. */

import type { FolkmootNode } from '../../node/api.ts';
import { internalsOf } from '../../node/internals.ts';
import { nodeExtensions } from './extensions/node-extensions.ts';
import { NodeBackend } from './node-backend.ts';
import type { NodeBackendOptions } from './node-backend.ts';
import { resolveServeOptions } from './serve-options.ts';
import type { ServeRpcOptions } from './serve-options.ts';
import { RpcServer } from './server/rpc-server.ts';
import type { RpcServerLog, RpcServerOptions, RpcServerStats } from './server/rpc-server.ts';

/**
 * Opens an RPC port for the node. Any Serf client can use it, including `connectRpc` and the commands `serf` and
 * `folkmoot`. Requests about services need an open registry (`createRegistry`). The server closes when the node shuts
 * down.
 *
 * @throws FolkmootError `ERR_OPTION` for a non-loopback address without `authKey`. `ERR_BIND` if binding fails.
 * @example
 * ```ts
 * await serveRpc(node, { listen: '127.0.0.1:7373' });
 * // npx folkmoot members
 * ```
 */
export async function serveRpc(
  node: FolkmootNode,
  options: ServeRpcOptions = {},
  log?: RpcServerLog,
): Promise<RpcServer> {
  const resolved = resolveServeOptions(options);
  const rpcStats = (): RpcServerStats => server.stats;
  const own = nodeExtensions({ node, rpcStats, withoutRegistry });
  const extensions = new Map([...own, ...(resolved.extensions ?? [])]);
  const server: RpcServer = new RpcServer(
    new NodeBackend(node, resolved),
    { ...resolved, extensions },
    withShortages(node, log),
  );
  await server.open();
  internalsOf(node).onClose.add(server, () => void server.close()); // `close` never rejects.
  return server;
}

/** Makes the node log the connections that the server has no room for. */
function withShortages(node: FolkmootNode, log: RpcServerLog = {}): RpcServerLog {
  return {
    accepted: (from) => log.accepted?.(from),
    refused: (from, reason) => log.refused?.(from, reason),
    requested: (from, command) => log.requested?.(from, command),
    wrongKey: (from) => log.wrongKey?.(from),
    dropped: (from) => log.dropped?.(from),
    failed: (error) => log.failed?.(error),
    overflowed: (lacking) => {
      internalsOf(node).shortages.refused('RPC', lacking);
      log.overflowed?.(lacking);
    },
  };
}

const withoutRegistry =
  'The program of this node has no open registry. Services are known there once it calls createRegistry(node) of folkmoot/registry.';

export { connectRpc, RpcClient } from './client/rpc-client.ts';
export type { MemberFilter, RpcAnswer, RpcQueryOptions } from './client/rpc-client.ts';
export type { AgentMember } from './client/agent-member.ts';
export type { RpcClientOptions } from './client/rpc-options.ts';
export type { StreamEvent } from './client/stream-event.ts';
export { RpcServer };
export type { NodeBackendOptions, RpcServerLog, RpcServerOptions, RpcServerStats, ServeRpcOptions };
export type { AgentEvent, BackendAnswer, BackendQuery, RpcBackend } from './backend.ts';
export type { ExtensionName, RpcExtension, RpcExtensions } from './server/extensions.ts';
export type { LogLevel } from './log-level.ts';
export { rpcLimits } from './limits.ts';
export type { BackendKeyReport, RpcKeyReport } from './answers.ts';
export type { Bytes, Uint64 } from '../../model/messages/message.ts';
export type { MemberEventKind } from './event-filter.ts';
export type { CommandName, RequestOf, ResponseOf } from './protocol.ts';
