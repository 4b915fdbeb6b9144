/**
 * The messages between processes that share one node. The _primary_ runs the engine. The _secondaries_ reach the
 * engine's thread over a Unix socket, with the same messages that a main thread sends to its own worker.
 */

import type { CatalogueStart } from '../../catalogue/settings.ts';
import { formatAddress } from '../../model/address.ts';
import type { ErrorRecord } from '../../model/error.ts';
import type { Tags } from '../../model/member.ts';
import type { ClientRequest } from '../engine-client.ts';
import type { ToHost } from '../port-protocol.ts';
import type { RuntimeOptions } from '../runtime.ts';
import type { VersionedKeys } from './shared-keys.ts';
import type { TagsChange } from './shared-tags.ts';

/**
 * The version of the protocol between processes. Increase it whenever these messages, or those in `port-protocol.ts`,
 * change in a way that an older process would misread.
 */
const sharingVersion = 1;

/** The settings on which all processes must agree. The property names appear in error messages. */
export type NodeIdentity = Readonly<Record<string, string | number | boolean>>;

/** The first message that a secondary process sends to the primary (the process that runs the engine). */
export interface Hello {
  readonly kind: 'hello';
  readonly process: string;
  readonly identity: NodeIdentity;
  /** The sender's current time. Two processes' clocks differ if the system time changed between their starts. */
  readonly now: number;
  /** The sending process's `tags` option. `undefined` if the process is reconnecting to a new primary process. */
  readonly tags: Tags | undefined;
  /** The service catalogue that the sending process received from the previous primary process. */
  readonly catalogue: CatalogueStart | undefined;
  /** The encryption keys from the previous primary process. Absent if they never changed, and before Folkmoot 0.3.0. */
  readonly keys?: VersionedKeys;
  /** The latest `setTags` call that the secondary knows of. Versions before 0.3.0 do not send this field. */
  readonly tagsChange?: TagsChange | undefined;
}

export type ToPrimary =
  | Hello
  | ClientRequest
  // These two messages carry batch acknowledgements and heartbeats. `Receipts` and `MainBeat` cannot be used between
  // processes, because they need shared memory.
  | { readonly kind: 'receipt'; readonly batch: number }
  | { readonly kind: 'beat'; readonly intervalMs: number };

export type ToSecondary =
  | ToHost
  | { readonly kind: 'refused'; readonly error: ErrorRecord }
  | { readonly kind: 'tags'; readonly change: TagsChange }
  /** The ids of the secondary processes, in the order in which they would take over the engine. */
  | { readonly kind: 'successors'; readonly processes: readonly string[] };

export function identityOf({ engine, bind, label, keys }: RuntimeOptions): NodeIdentity {
  return {
    'protocol version': sharingVersion,
    name: engine.name,
    bind: formatAddress(bind),
    label,
    encryption: keys.length > 0,
  };
}

/** The suffix that makes a process's service ids unique. Without it, copies of one program would use equal ids. */
export function idSuffix(process: string): string {
  return `@${process}`;
}

/** Returns the id of the process that offers the service with this id. */
export function processOf(id: string): string {
  return id.slice(id.lastIndexOf('@') + 1);
}
