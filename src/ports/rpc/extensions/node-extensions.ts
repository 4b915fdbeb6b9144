/**
 * The RPC commands that Folkmoot adds to Serf's. They serve the registry, diagnose problems, explain a member's status,
 * and count refused messages.
 */

import { internalsOf } from '../../../node/internals.ts';
import type { ServiceRegistry } from '../../../registry/service-registry.ts';
import type { ExtensionName, RpcExtension, RpcExtensions } from '../server/extensions.ts';
import { doctorCommand } from './doctor-command.ts';
import { observeCommand } from './observe-command.ts';
import { readyCommand } from './readiness.ts';
import { refusalsCommand } from './refusals-command.ts';
import type { RefusalCounters } from './refusals-command.ts';
import { registryCommands } from './registry-commands.ts';
import type { Register } from './registry-commands.ts';
import { topCommand } from './top-command.ts';
import { whyCommand } from './why-command.ts';

export interface ExtensionContext extends RefusalCounters {
  /** The error message of registry commands if the node has no registry. It tells the user how to open one. */
  readonly withoutRegistry: string;
  /** Whether the process runs nothing but the node, so that all of its memory and CPU time are the node's. */
  readonly isAgent?: boolean;
  /** A function to register a client's service. If set, it is used instead of the registry's own method. */
  readonly register?: Register | undefined;
  /** Rewords a message, so that the caller can replace the names of node options in it. */
  readonly reword?: (text: string) => string;
}

export function nodeExtensions(context: ExtensionContext): RpcExtensions {
  const { node, withoutRegistry } = context;
  const internals = internalsOf(node);
  // Look up the registry at each call, because a program may open or close its registry at any time.
  const registry = () => internals.openRegistry as ServiceRegistry | undefined; // The registry sets it.
  // All RPC ports of a node share one doctor command, so that other members' test queries are answered only once.
  internals.doctor ??= doctorCommand(node, registry, context.isAgent);
  return new Map<ExtensionName, RpcExtension>([
    ...registryCommands(registry, withoutRegistry, context.register),
    ['folkmoot-ready', readyCommand(node, registry)],
    ['folkmoot-why', whyCommand(node, context.reword)],
    ['folkmoot-observe', observeCommand(node, registry)],
    ['folkmoot-top', topCommand(node, registry)],
    ['folkmoot-doctor', internals.doctor as RpcExtension], // Set above.
    ['folkmoot-refusals', refusalsCommand(context)],
  ]);
}
