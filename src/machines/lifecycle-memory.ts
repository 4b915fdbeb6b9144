/** The events and the context of the lifecycle machine, and the functions that update the context. */

import type { NodeFactKind } from '../model/members/fact.ts';
import type { LamportTime } from '../model/members/lamport.ts';
import type { NodeState } from '../model/members/member.ts';
import type { Step } from './compile.ts';
import type { MemberMachineEvent } from './member-machine.ts';
import type { NodeMachineEvent } from './node-machine.ts';
import { mayTakeAddress } from './order.ts';
import { memberTable, nodeTable } from './tables.ts';

/** The data that `lifecycleMachine` stores about a member. */
export interface LifecycleContext {
  /** The member's SWIM state. For example, it can be `suspect` while the machine's own state is `leaving`. */
  readonly node: NodeState;
  /** Incarnation of the last accepted message. 0 if there was none, or if SWIM has forgotten the node. */
  readonly incarnation: number;
  /** The node's address, if any alive message has included an address. */
  readonly address: string | undefined;
  /** Lamport time of the last accepted join or leave intent; 0 if there was none. */
  readonly statusTime: LamportTime;
  /** The latest join or leave intent that arrived before the node was a member. It is applied when the node joins. */
  readonly intent: { readonly kind: 'join' | 'leave'; readonly time: LamportTime } | undefined;
  /** Whether a leave intent had `prune` set. Such a member is removed when it is gone, and is not listed as `left`. */
  readonly isPruned: boolean;
}

/** The events of `lifecycleMachine`: the gossip messages about a member, and timeouts. */
export type LifecycleEvent =
  /**
   * An alive message. `address` is any string that identifies the node's address, and defaults to the known address.
   * `isReclaimable` means that the node failed so long ago that a node at another address may take its name.
   */
  | {
      readonly type: 'alive';
      readonly incarnation: number;
      readonly address?: string | undefined;
      readonly isReclaimable?: boolean | undefined;
    }
  /** A suspect message: another node could not reach the member. */
  | { readonly type: 'suspect'; readonly incarnation: number }
  /**
   * A dead message. `isOwn` means that the member sent the message about itself, which signals a leave in SWIM. Any
   * other is a verdict, which a running node verifies with its own pings before it counts.
   */
  | {
      readonly type: 'dead';
      readonly incarnation: number;
      readonly isOwn?: boolean | undefined;
    }
  /** The suspicion timed out: the member did not refute it. `incarnation` is the suspected incarnation. */
  | { readonly type: 'suspicion-expired'; readonly incarnation: number }
  /** The member announces that it is joining the cluster, or that it is staying. */
  | { readonly type: 'join-intent'; readonly time: LamportTime }
  /**
   * The member leaves, or a force-leave declares that the member will not return. With `prune`, the member is removed
   * instead of staying listed as `left`.
   */
  | {
      readonly type: 'leave-intent';
      readonly time: LamportTime;
      readonly prune?: boolean | undefined;
    }
  /** SWIM forgets the member, because its failure or leave has been gossiped for long enough. */
  | { readonly type: 'forget' }
  /** The member has been gone for longer than the retention time. */
  | { readonly type: 'reap' }
  /** A stored join or leave intent has expired, because its node did not become a member in time. */
  | { readonly type: 'intent-expired' };

/** A member's announcement that it is joining or leaving. Intents are ordered by Lamport time. */
export type Intent = Extract<LifecycleEvent, { readonly time: LamportTime }>;

export function isIntent(event: LifecycleEvent): event is Intent {
  return event.type === 'join-intent' || event.type === 'leave-intent';
}

/** Converts a join or leave intent to the form that the context stores until the node becomes a member. */
export function bufferedIntentOf({ type, time }: Intent): LifecycleContext['intent'] {
  return { kind: type === 'leave-intent' ? 'leave' : 'join', time };
}

/** Returns the context fields to update when a join or leave intent is accepted. */
export function advanced(context: LifecycleContext, event: Intent): Partial<LifecycleContext> {
  const { statusTime } = memberTable.remember(context, event);
  // A join intent cancels an earlier request to prune the member.
  const isPruned = event.type === 'leave-intent' && (context.isPruned || event.prune === true);
  return { statusTime, isPruned };
}

/** The event that tells `memberMachine` that the node is up. */
export function joinedWith({ intent }: LifecycleContext): MemberMachineEvent {
  return { type: 'node-joined', intent: intent?.kind, intentTime: intent?.time ?? 0 };
}

/** The transition that `nodeMachine` takes for an event, if any. */
export function swimStepOf(
  context: LifecycleContext,
  event: LifecycleEvent,
): Step<NodeState, NodeFactKind> | undefined {
  const received = swimEventOf(context, event);
  return received === undefined ? undefined : nodeTable.step(context.node, received, context);
}

/** Returns the context fields to update when a SWIM message is accepted. */
export function withClaim(
  context: LifecycleContext,
  event: LifecycleEvent,
): Partial<LifecycleContext> {
  const received = swimEventOf(context, event);
  const node = swimStepOf(context, event)?.target;
  if (received === undefined || node === undefined) return {};
  const { incarnation } = nodeTable.remember(context, received);
  const address = event.type === 'alive' ? (event.address ?? context.address) : context.address;
  return { node, incarnation, address };
}

function swimEventOf(
  context: LifecycleContext,
  event: LifecycleEvent,
): NodeMachineEvent | undefined {
  switch (event.type) {
    case 'alive': {
      const { type, incarnation, address, isReclaimable = false } = event;
      const known = context.address;
      const addressChanged = known !== undefined && address !== undefined && address !== known;
      const mayMove = mayTakeAddress(context.node, isReclaimable);
      return { type, incarnation, addressChanged, mayMove };
    }
    case 'suspect':
      return { ...event, isNewAccuser: true };
    case 'dead':
      return { ...event, isOwn: event.isOwn ?? false };
    case 'suspicion-expired':
    case 'forget':
      return event;
    case 'join-intent':
    case 'leave-intent':
    case 'reap':
    case 'intent-expired':
      return undefined;
    default:
      return event satisfies never;
  }
}
