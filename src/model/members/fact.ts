/**
 * A fact is a recorded change in what a node knows about its cluster. The engine creates facts, `evolve` applies them,
 * and the journal stores them.
 */

import type { Address } from '../addresses/address.ts';
import type { LamportTime } from './lamport.ts';
import type { NodeState, Tags, Versions } from './member.ts';

/** The result of an indirect probe through one relay (a member that pings the target for this node). */
export interface RelayReport {
  readonly name: string;
  /** `nack`: the relay reported that the target did not answer. `silent`: the relay itself did not answer. */
  readonly outcome: 'silent' | 'nack';
}

/** The details of a probe that got no ack. */
export interface ProbeReport {
  readonly sequence: number;
  readonly startedAt: number;
  readonly timeoutMs: number;
  /** The members that were asked to probe indirectly. */
  readonly relays: readonly RelayReport[];
  /** The result of the fallback ping over TCP. */
  readonly stream: 'failed' | 'not-tried';
  /** This node's local health score (Lifeguard) during the probe. 0 means healthy. */
  readonly awareness: number;
}

/** Details of what led to a membership change. Every kind of {@link Cause} can have these fields. */
export interface Grounds {
  /** The names of the nodes that suspected the member. The first one raised the suspicion; the rest confirmed it. */
  readonly accusers?: readonly string[];
  /** The node that suspects the member or declared it failed. */
  readonly by?: string;
  /** The member's earlier leave announcement: its Lamport time, and the `ip:port` from which it arrived. */
  readonly intent?: { readonly time: LamportTime; readonly via: string | undefined };
  /** Whether `forceLeave` caused this change. */
  readonly forced?: boolean;
}

/** Why a membership change happened. */
export type Cause = Grounds & CauseKind;

type CauseKind =
  /** This node learnt of the change by gossip. `via` is the `ip:port` of the sender. */
  | {
      readonly kind: 'gossip';
      readonly via: string;
      /** Set if a suspected member has refused a connection, soon after this node has seen a process end. */
      readonly wasRefused?: boolean;
    }
  | { readonly kind: 'push-pull'; readonly via: string }
  /** This node probed the member, and got no answer. */
  | { readonly kind: 'probe'; readonly report: ProbeReport }
  /** A suspicion has timed out. `wanted` is the number of confirmations that reduces the timeout to its minimum. */
  | {
      readonly kind: 'suspicion-timeout';
      readonly accusers: readonly string[];
      readonly wanted: number;
      readonly suspectedAt: number;
      readonly timeoutMs: number;
      readonly awareness: number;
      /** Set if the member has missed a roll call: the relays that could not reach it either, and so confirmed the suspicion. */
      readonly nackedBy?: readonly string[];
    }
  /**
   * The member's process has died. `witnesses` lists the nodes that verified the death, starting with this node. Each
   * of them was refused twice when it connected by TCP. The member did not answer pings either.
   * `checkedForMs` is the duration of this node's check.
   */
  | {
      readonly kind: 'process-gone';
      readonly witnesses: readonly string[];
      readonly checkedForMs: number;
    }
  /** The program called a method of this node. */
  | {
      readonly kind: 'command';
      readonly command: 'create' | 'join' | 'leave' | 'force-leave' | 'set-tags';
    }
  /** A join or leave intent arrived by gossip or push/pull. `via` is the sender's address. */
  | { readonly kind: 'intent'; readonly time: LamportTime; readonly via: string }
  /** This node refuted a false message about itself. */
  | { readonly kind: 'refutation'; readonly accuser: string; readonly claim: NodeState }
  /** The member had failed or left. Its record was removed after a delay of `afterMs`. */
  | { readonly kind: 'expiry'; readonly afterMs: number }
  /** The main thread missed this change, and inferred it later by comparing two member lists. */
  | { readonly kind: 'checkpoint' }
  /**
   * This change follows from the previous change of the same node. Users never see the cause `consequence`. Instead,
   * `member$`, `status$` and the journal report the cause of the previous change.
   */
  | { readonly kind: 'consequence' };

interface FactAbout {
  /** The name of the node that has changed. */
  readonly name: string;
  /** When the change happened, in Unix milliseconds by this node's clock. */
  readonly at: number;
  readonly cause: Cause;
}

/** The data that a node announces in an alive message. */
export interface NodeDescription {
  readonly incarnation: number;
  readonly address: Address;
  readonly meta: Uint8Array;
  readonly tags: Tags;
  readonly versions: Versions;
}

/** SWIM: a node is new, or has returned after it failed or left. */
export interface NodeJoined extends FactAbout, NodeDescription {
  readonly kind: 'node-joined';
}

/** SWIM: a live node sent a newer alive message. */
export interface NodeRefreshed extends FactAbout, NodeDescription {
  readonly kind: 'node-refreshed';
}

/** SWIM: a suspected node sent a newer alive message, which refutes the suspicion. */
export interface NodeRefuted extends FactAbout, NodeDescription {
  readonly kind: 'node-refuted';
}

/** SWIM: a new suspicion has begun. The member named in `from` suspects that the node has failed. */
export interface NodeSuspected extends FactAbout {
  readonly kind: 'node-suspected';
  readonly incarnation: number;
  readonly from: string;
}

/** SWIM: the node is already under suspicion. Another node, named in `from`, has confirmed that suspicion. */
export interface SuspicionConfirmed extends FactAbout {
  readonly kind: 'suspicion-confirmed';
  readonly incarnation: number;
  readonly from: string;
}

/** SWIM: the member named in `from` has declared the node failed. */
export interface NodeFailed extends FactAbout {
  readonly kind: 'node-failed';
  readonly incarnation: number;
  readonly from: string;
}

/** SWIM: the node itself announced that it is leaving. */
export interface NodeLeft extends FactAbout {
  readonly kind: 'node-left';
  readonly incarnation: number;
}

/** SWIM: the node's record was removed, because the node failed or left long ago. */
export interface NodeForgotten extends FactAbout {
  readonly kind: 'node-forgotten';
}

/** SWIM: an alive message was rejected, because it gave a different address for a known name. */
export interface NameConflicted extends FactAbout {
  readonly kind: 'name-conflicted';
  readonly existing: Address;
  readonly other: Address;
}

/** Serf: the member has joined. `memberState` is `leaving` if a leave message had arrived before the join. */
export interface MemberJoined extends FactAbout {
  readonly kind: 'member-joined';
  readonly memberState: 'alive' | 'leaving';
  readonly statusTime: LamportTime;
}

/** Serf: the member changed its tags. */
export interface MemberUpdated extends FactAbout {
  readonly kind: 'member-updated';
  readonly previousTags: Tags;
}

/** Serf: the member announced that it is leaving, or another node forced it to leave. */
export interface MemberLeaving extends FactAbout {
  readonly kind: 'member-leaving';
  readonly statusTime: LamportTime;
}

/** Serf: a leaving member is alive again, because a newer join message cancelled its leave. */
export interface MemberStayed extends FactAbout {
  readonly kind: 'member-stayed';
  readonly statusTime: LamportTime;
}

/** Serf: a join or leave message increased the member's Lamport time (`statusTime`). The state is unchanged. */
export interface MemberTimeAdvanced extends FactAbout {
  readonly kind: 'member-time-advanced';
  readonly statusTime: LamportTime;
}

/** Serf: the member has left. If `forced` is true, the member had failed, and `forceLeave` marked it as left. */
export interface MemberLeft extends FactAbout {
  readonly kind: 'member-left';
  readonly statusTime: LamportTime;
  readonly forced: boolean;
}

/** Serf: the member has failed. */
export interface MemberFailed extends FactAbout {
  readonly kind: 'member-failed';
}

/** Serf: the record of a member that had failed or left was removed. */
export interface MemberReaped extends FactAbout {
  readonly kind: 'member-reaped';
  readonly reason: 'failed-timeout' | 'tombstone-timeout' | 'prune';
}

/** The changes of a node's state in SWIM, the failure detector. The node state machine produces them. */
export type NodeFact =
  | NodeJoined
  | NodeRefreshed
  | NodeRefuted
  | NodeSuspected
  | SuspicionConfirmed
  | NodeFailed
  | NodeLeft
  | NodeForgotten
  | NameConflicted;

/** The changes of a member's state in Serf, which tracks joins and leaves. The member state machine produces them. */
export type MemberFact =
  | MemberJoined
  | MemberUpdated
  | MemberLeaving
  | MemberStayed
  | MemberTimeAdvanced
  | MemberLeft
  | MemberFailed
  | MemberReaped;

/** One change in what a node knows about another node. The journal stores facts, each with its time and cause. */
export type Fact = NodeFact | MemberFact;
/** The kinds of facts about a node's state in SWIM. */
export type NodeFactKind = NodeFact['kind'];
/** The kinds of facts that Serf's member machine emits. */
export type MemberFactKind = MemberFact['kind'];
/** The `kind` of a {@link Fact}, such as `'member-failed'`. */
export type FactKind = Fact['kind'];
