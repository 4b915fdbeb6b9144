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
 * Increase this whenever these messages, or those in `port-protocol.ts`, change in a way that an older process would
 * misread.
 */
const sharingVersion = 1;

/** The settings on which all processes must agree. The property names appear in error messages. */
export type NodeIdentity = Readonly<Record<string, string | number | boolean>>;

/** The first message of a secondary. */
export interface Hello {
  readonly kind: 'hello';
  readonly process: string;
  readonly identity: NodeIdentity;
  /** The secondary's current time. The two clocks differ if the system time changed between the process starts. */
  readonly now: number;
  /** The secondary's `tags` option. It is `undefined` if the secondary is reconnecting after a takeover. */
  readonly tags: Tags | undefined;
  /** The catalogue that the secondary had under the previous primary. */
  readonly catalogue: CatalogueStart | undefined;
  /** The keys from the previous primary. Absent if they never changed. Versions before 0.3.0 do not send them. */
  readonly keys?: VersionedKeys;
  /** The latest `setTags` call that the secondary knows of. Versions before 0.3.0 do not send this field. */
  readonly tagsChange?: TagsChange | undefined;
}

export type ToPrimary =
  | Hello
  | ClientRequest
  // `Receipts` and `MainBeat` use shared memory, which cannot cross a socket. These two messages replace them.
  | { readonly kind: 'receipt'; readonly batch: number }
  | { readonly kind: 'beat'; readonly intervalMs: number };

export type ToSecondary =
  | ToHost
  | { readonly kind: 'refused'; readonly error: ErrorRecord }
  | { readonly kind: 'tags'; readonly change: TagsChange }
  /** The secondaries, in the order in which they take over. */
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

/** The suffix that makes a process's service ids unique. Processes of one program would otherwise use equal ids. */
export function idSuffix(process: string): string {
  return `@${process}`;
}

/** Returns the id of the process that offers the service with this id. */
export function processOf(id: string): string {
  return id.slice(id.lastIndexOf('@') + 1);
}
