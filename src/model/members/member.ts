/** The members of the cluster, as this node sees them. */

import type { Address } from '../addresses/address.ts';
import type { LamportTime } from './lamport.ts';

/** The state of a node in SWIM, the failure detector. `unknown` means that SWIM has forgotten the node. */
export type NodeState = 'unknown' | 'alive' | 'suspect' | 'failed' | 'left';

/** The state of a member in Serf, which tracks joins and leaves. `none` means that Serf does not list the node. */
export type MemberState = 'none' | 'alive' | 'leaving' | 'left' | 'failed';

/** The status of a member. It combines {@link NodeState} and {@link MemberState}. */
export type MemberStatus = 'alive' | 'suspect' | 'leaving' | 'left' | 'failed';

/** A node's protocol versions: the `protocol…` fields for memberlist, and the `delegate…` fields for Serf. */
export interface Versions {
  readonly protocolMin: number;
  readonly protocolMax: number;
  readonly protocolCurrent: number;
  readonly delegateMin: number;
  readonly delegateMax: number;
  readonly delegateCurrent: number;
}

/** The tags of a member. A `Map` is safe for any key from the network, even `__proto__`. */
export type Tags = ReadonlyMap<string, string>;

/** A server of the cluster. Immutable: each change creates a new record. */
export interface Member extends Address {
  /** The name of the member, unique in the cluster. */
  readonly name: string;
  readonly tags: Tags;
  /** The status to use in most programs. It combines `nodeState` and `memberState`. */
  readonly status: MemberStatus;
  readonly nodeState: NodeState;
  readonly memberState: MemberState;
  /** A counter that orders SWIM's messages about this member. Only the member itself increases the counter. */
  readonly incarnation: number;
  /** The Lamport time of the last accepted join intent or leave intent. */
  readonly statusTime: LamportTime;
  readonly versions: Versions;
  /** When `nodeState` last changed, in Unix milliseconds by the local node's clock. */
  readonly nodeStateSince: number;
  /** When the member failed or left, in Unix milliseconds. `undefined` for a live member. */
  readonly goneSince: number | undefined;
  /** The tags in encoded form, as they were received. */
  readonly meta: Uint8Array;
}

/** The numbers that stand for each {@link NodeState} in memberlist's messages. */
export const nodeStateNumbers = { alive: 0, suspect: 1, failed: 2, left: 3 } as const;

/** Combines the SWIM state and the Serf state into one status. `leaving` takes precedence over `suspect`. */
export function memberStatus(node: NodeState, member: MemberState): MemberStatus {
  switch (member) {
    case 'none':
    case 'alive':
      return node === 'suspect' ? 'suspect' : 'alive';
    case 'leaving':
    case 'left':
    case 'failed':
      return member;
    default:
      return member satisfies never;
  }
}

/** Whether two sets of tags have the same keys and values, in any order. */
export function sameTags(a: Tags, b: Tags): boolean {
  if (a.size !== b.size) return false;
  for (const [key, value] of a) if (b.get(key) !== value) return false;
  return true;
}
