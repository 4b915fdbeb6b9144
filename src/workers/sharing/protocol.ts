/**
 * The messages between processes that share one node. The _primary_ runs the engine. The others, the _secondaries_,
 * reach its thread by a Unix socket, and use it as a main thread uses its own.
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

/** Raise it with every change of these messages, or of `port-protocol.ts`, that an older process would misread. */
const sharingVersion = 1;

/** What all processes must agree on, by the names that errors give them. */
export type NodeIdentity = Readonly<Record<string, string | number | boolean>>;

/** The first message of a secondary. */
export interface Hello {
  readonly kind: 'hello';
  readonly process: string;
  readonly identity: NodeIdentity;
  /** Its clock, which differs from the primary's if the system's time was set between their starts. */
  readonly now: number;
  /** Its option `tags`; `undefined` if it has shared the node before. */
  readonly tags: Tags | undefined;
  /** What its registry knew from the last primary. */
  readonly catalogue: CatalogueStart | undefined;
  /** The keys that it had from the last primary; missing if they never changed, and before 0.3.0. */
  readonly keys?: VersionedKeys;
  /** The latest `setTags` that the process knows of. Missing before 0.3.0. */
  readonly tagsChange?: TagsChange | undefined;
}

export type ToPrimary =
  | Hello
  | ClientRequest
  // These two replace the shared memory of `Receipts` and `MainBeat`.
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

/** What a process appends to the ids of its services, since processes of one program choose the same ones. */
export function idSuffix(process: string): string {
  return `@${process}`;
}

/** The process that offers a service. */
export function processOf(id: string): string {
  return id.slice(id.lastIndexOf('@') + 1);
}
