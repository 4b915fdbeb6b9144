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

/** The settings that all processes must agree on. The keys appear in error messages. */
export type NodeIdentity = Readonly<Record<string, string | number | boolean>>;

/** The first message of a secondary. */
export interface Hello {
  readonly kind: 'hello';
  readonly process: string;
  readonly identity: NodeIdentity;
  /** The secondary's current time. It differs from the primary's if the system clock was set between their starts. */
  readonly now: number;
  /** The secondary's `tags` option. It is `undefined` if the secondary is reconnecting after a takeover. */
  readonly tags: Tags | undefined;
  /** The catalogue that the secondary had under the previous primary. */
  readonly catalogue: CatalogueStart | undefined;
  /** The keys that the secondary got from the previous primary. Missing if the keys never changed, and before 0.3.0. */
  readonly keys?: VersionedKeys;
  /** The latest `setTags` that the process knows of. Missing before 0.3.0. */
  readonly tagsChange?: TagsChange | undefined;
}

export type ToPrimary =
  | Hello
  | ClientRequest
  // `receipt` and `beat` replace the shared memory of `Receipts` and `MainBeat`, which cannot cross a socket.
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

/** The suffix that a process appends to its service ids, because all processes of one program use the same ids. */
export function idSuffix(process: string): string {
  return `@${process}`;
}

/** Returns the id of the process that offers the service with this id. */
export function processOf(id: string): string {
  return id.slice(id.lastIndexOf('@') + 1);
}
