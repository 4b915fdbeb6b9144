/**
 * The RPC commands that Folkmoot adds to Serf's protocol. They give access to the registry, diagnose problems, explain
 * a member's status, list the primary keys, and count refused messages.
 */

import { internalsOf } from '../../../node/internals.ts';
import type { ServiceRegistry } from '../../../registry/service-registry.ts';
import type { ExtensionName, RpcExtension, RpcExtensions } from '../server/extensions.ts';
import { doctorCommand } from './doctor-command.ts';
import { keysCommand } from './keys-command.ts';
import { observeCommand } from './observe-command.ts';
import { readyCommand } from './readiness.ts';
import { refusalsCommand } from './refusals-command.ts';
import type { RefusalCounters } from './refusals-command.ts';
import { registryCommands } from './registry-commands.ts';
import type { Register } from './registry-commands.ts';
import { topCommand } from './top-command.ts';
import { whyCommand } from './why-command.ts';

export interface ExtensionContext extends RefusalCounters {
  /** The error message that registry commands return if no registry is open. It explains how to open a registry. */
  readonly withoutRegistry: string;
  /** Whether the process is a standalone agent, which runs nothing but the node. */
  readonly isAgent?: boolean;
  /** Registers a service for an RPC client. Default: the registry's own `register`. */
  readonly register?: Register | undefined;
}

export function nodeExtensions(context: ExtensionContext): RpcExtensions {
  const { node, withoutRegistry } = context;
  const internals = internalsOf(node);
  // Look up the registry at each call, because a program may open or close its registry at any time.
  const registry = () => internals.openRegistry as ServiceRegistry | undefined; // Set by `createRegistry`.
  // All RPC ports of a node share one `folkmoot-doctor` command, because the command also answers the connection tests
  // of other members. With one command per port, the node would answer each test several times.
  internals.doctor ??= doctorCommand(node, registry, context.isAgent);
  return new Map<ExtensionName, RpcExtension>([
    ...registryCommands(node, registry, withoutRegistry, context.register),
    ['folkmoot-ready', readyCommand(node, registry)],
    ['folkmoot-keys', keysCommand(node)],
    ['folkmoot-why', whyCommand(node)],
    ['folkmoot-observe', observeCommand(node, registry)],
    ['folkmoot-top', topCommand(node, registry)],
    ['folkmoot-doctor', internals.doctor as RpcExtension], // `internals.doctor` was set above.
    ['folkmoot-refusals', refusalsCommand(context)],
  ]);
}
