/** The components of a running node. The node's methods share these components. */

import type { Runtime } from '../workers/runtime.ts';
import type { FirstJoin } from './messaging/first-join.ts';
import type { Inbox } from './messaging/inbox.ts';
import type { ResolvedOptions } from './options/options.ts';
import type { PendingCommands } from './pending-commands.ts';
import type { Projection } from './projection.ts';

export interface NodeParts {
  readonly options: ResolvedOptions;
  readonly projection: Projection;
  readonly inbox: Inbox;
  readonly firstJoin: FirstJoin;
  readonly runtime: Runtime;
  readonly commands: PendingCommands;
  /** How long the engine took to start. A long time indicates a busy machine. */
  readonly startMs: number;
}
