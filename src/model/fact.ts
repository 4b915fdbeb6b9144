/**
 * Facts: the changes in what a node knows about its cluster. The engine creates them, `evolve` applies them, and the
 * journal stores them.
 */

import type { Address } from './address.ts';
import type { LamportTime } from './lamport.ts';
import type { NodeState, Tags, Versions } from './member.ts';

/** The result from one member that was asked to probe a node indirectly. */
export interface RelayReport {
  readonly name: string;
  /** `nack` if the member reported that it got no ack either. `silent` if the member itself did not answer. */
  readonly outcome: 'silent' | 'nack';
}

/** The details of a probe that got no ack. */
export interface ProbeReport {
  readonly sequence: number;
  readonly startedAt: number;
  readonly timeoutMs: number;
  /** The members that were asked to probe indirectly. */
  readonly relays: readonly RelayReport[];
  /** Whether the fallback ping over TCP was tried. */
  readonly stream: 'failed' | 'not-tried';
  /** This node's local health score (Lifeguard) during the probe. 0 means healthy. */
  readonly awareness: number;
}

/** The earlier events that led to a fact. Every kind of {@link Cause} can have these fields. */
export interface Grounds {
  /** The names of the nodes that suspected the member: first the accuser, then the nodes that confirmed it. */
  readonly accusers?: readonly string[];
  /** The node that suspects the member or declared it failed. */
  readonly by?: string;
  /** The member's earlier leave intent: its Lamport time, and the `ip:port` of the node that forwarded it. */
  readonly intent?: { readonly time: LamportTime; readonly via: string | undefined };
  /** Whether `forceLeave` caused this fact. */
  readonly forced?: boolean;
}

/** Why a fact happened. */
export type Cause = Grounds & CauseKind;

type CauseKind =
  /** This node learnt of it by gossip. `via` is the `ip:port` of the sender. */
  | { readonly kind: 'gossip'; readonly via: string }
  | { readonly kind: 'push-pull'; readonly via: string }
  /** A probe of this node was not answered. */
  | { readonly kind: 'probe'; readonly report: ProbeReport }
  /** A suspicion has timed out. `wanted` is the number of confirmations that gives the shortest timeout. */
  | {
      readonly kind: 'suspicion-timeout';
      readonly accusers: readonly string[];
      readonly wanted: number;
      readonly suspectedAt: number;
      readonly timeoutMs: number;
      readonly awareness: number;
    }
  /**
   * The member's process is gone. For each witness, the member answered no ping and refused two connections within
   * `checkedForMs`. The first witness is this node.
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
  /** A join or leave intent arrived from the node at `via`, by gossip or push/pull. */
  | { readonly kind: 'intent'; readonly time: LamportTime; readonly via: string }
  /** This node refuted a false message about itself. */
  | { readonly kind: 'refutation'; readonly accuser: string; readonly claim: NodeState }
  /** The record of a failed or left member was removed after `afterMs`. */
  | { readonly kind: 'expiry'; readonly afterMs: number }
  /** The main thread missed the original fact, and derived this one by comparing two member lists. */
  | { readonly kind: 'checkpoint' }
  /**
   * The fact follows from another fact about the same node. This cause occurs only inside the engine: `member$`,
   * `status$` and the journal report the cause of the other fact.
   */
  | { readonly kind: 'consequence' };

interface FactAbout {
  /** The node that the fact is about. */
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

/** SWIM: `from` is the first to suspect the node. */
export interface NodeSuspected extends FactAbout {
  readonly kind: 'node-suspected';
  readonly incarnation: number;
  readonly from: string;
}

/** SWIM: `from` confirms the suspicion of a node. */
export interface SuspicionConfirmed extends FactAbout {
  readonly kind: 'suspicion-confirmed';
  readonly incarnation: number;
  readonly from: string;
}

/** SWIM: the node is declared failed by `from`. */
export interface NodeFailed extends FactAbout {
  readonly kind: 'node-failed';
  readonly incarnation: number;
  readonly from: string;
}

/** SWIM: the node itself announced that it leaves. */
export interface NodeLeft extends FactAbout {
  readonly kind: 'node-left';
  readonly incarnation: number;
}

/** SWIM: the record of a node that had failed or left long ago was removed. */
export interface NodeForgotten extends FactAbout {
  readonly kind: 'node-forgotten';
}

/** SWIM: an alive message for a known name had another address, and was rejected. */
export interface NameConflicted extends FactAbout {
  readonly kind: 'name-conflicted';
  readonly existing: Address;
  readonly other: Address;
}

/** Serf: the member joined; `memberState` is `leaving` if its leave intent was received first. */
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

/** Serf: the member announced that it leaves, or was force-left. */
export interface MemberLeaving extends FactAbout {
  readonly kind: 'member-leaving';
  readonly statusTime: LamportTime;
}

/** Serf: a newer join intent cancelled the leave. */
export interface MemberStayed extends FactAbout {
  readonly kind: 'member-stayed';
  readonly statusTime: LamportTime;
}

/** Serf: a newer intent did not change the status, but intents older than `statusTime` are ignored from now on. */
export interface MemberTimeAdvanced extends FactAbout {
  readonly kind: 'member-time-advanced';
  readonly statusTime: LamportTime;
}

/** Serf: the member has left. `forced` means that it had failed, and `forceLeave` changed its status. */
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

/** Facts about nodes, decided by the node machine. */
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

/** Facts about members, decided by the member machine. */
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
export type NodeFactKind = NodeFact['kind'];
export type MemberFactKind = MemberFact['kind'];
/** The `kind` of a {@link Fact}, such as `'member-failed'`. */
export type FactKind = Fact['kind'];
