/** Converts facts to the events of `member$` and `suspicion$`. */

import type { Cause, Fact } from '../model/members/fact.ts';
import type { Member, Tags } from '../model/members/member.ts';

interface EventAbout {
  /** When the event happened, in Unix milliseconds by this node's clock. */
  readonly at: number;
  /** The affected members, as they are after the event. For `member-reap`, as they were before their removal. */
  readonly members: readonly Member[];
  readonly cause: Cause;
}

/** A member has joined, or has returned after it failed or left. The member's status might already be `leaving`. */
export interface MemberJoinEvent extends EventAbout {
  readonly kind: 'member-join';
}

/** A member has left, either by its own choice or because of `forceLeave`. */
export interface MemberLeaveEvent extends EventAbout {
  readonly kind: 'member-leave';
}

/** A member has failed. */
export interface MemberFailedEvent extends EventAbout {
  readonly kind: 'member-failed';
}

/** A member changed its tags. */
export interface MemberUpdateEvent extends EventAbout {
  readonly kind: 'member-update';
  /** The tags before the update: `previous[i]` belongs to `members[i]`. */
  readonly previous: readonly Tags[];
}

/** A member that had failed or left was removed from the member list. */
export interface MemberReapEvent extends EventAbout {
  readonly kind: 'member-reap';
}

/** The events that `member$` emits: Serf's member events. */
export type MemberEvent =
  MemberJoinEvent | MemberLeaveEvent | MemberFailedEvent | MemberUpdateEvent | MemberReapEvent;

/** A member is suspected because it does not answer. It is declared failed unless it refutes the suspicion in time. */
export interface MemberSuspectEvent extends EventAbout {
  readonly kind: 'member-suspect';
}

/** A suspected member proved that it is alive. */
export interface MemberRefutedEvent extends EventAbout {
  readonly kind: 'member-refuted';
}

/** The events that `suspicion$` emits. Serf has no such events. Most suspicions end with `member-refuted`. */
export type SuspicionEvent = MemberSuspectEvent | MemberRefutedEvent;

/**
 * Returns the event for a fact, or `undefined` if there is none. `before` and `after` are the
 * member's old and new record. There are no suspicion events for a node that is known only to the SWIM layer.
 */
export function eventOf(
  fact: Fact,
  before: Member | undefined,
  after: Member | undefined,
): MemberEvent | SuspicionEvent | undefined {
  const { at, cause } = fact;
  const member = fact.kind === 'member-reaped' ? before : after;
  if (member === undefined) return undefined;
  const members = [member];
  switch (fact.kind) {
    case 'member-joined':
      return { kind: 'member-join', at, members, cause };
    case 'member-left':
      return { kind: 'member-leave', at, members, cause };
    case 'member-failed':
      return { kind: 'member-failed', at, members, cause };
    case 'member-updated':
      return { kind: 'member-update', at, members, cause, previous: [fact.previousTags] };
    case 'member-reaped':
      return { kind: 'member-reap', at, members, cause };
    case 'node-suspected':
      return isListed(member) ? { kind: 'member-suspect', at, members, cause } : undefined;
    case 'node-refuted':
      return isListed(member) ? { kind: 'member-refuted', at, members, cause } : undefined;
    case 'node-joined':
    case 'node-refreshed':
    case 'suspicion-confirmed':
    case 'node-failed':
    case 'node-left':
    case 'node-forgotten':
    case 'name-conflicted':
    case 'member-leaving':
    case 'member-stayed':
    case 'member-time-advanced':
      return undefined;
    default:
      return fact satisfies never;
  }
}

/** Whether the node is a member that users see, rather than a node that only the SWIM layer knows. */
export function isListed(member: Member): boolean {
  return member.memberState !== 'none';
}

/** Whether an event belongs to `suspicion$` rather than `member$`. */
export function isSuspicion(event: MemberEvent | SuspicionEvent): event is SuspicionEvent {
  return event.kind === 'member-suspect' || event.kind === 'member-refuted';
}
