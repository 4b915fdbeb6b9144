/** The messages to the web page, as lines of JSON. All times are Unix milliseconds on the agent's clock. */

import type { Coordinate } from '../../coordinates/coordinate.ts';
import type { MemberStatus } from '../../model/members/member.ts';
import type { Avoidance } from '../../model/services/avoidance.ts';
import type { ServiceStep } from '../../model/services/service-step.ts';
import type { ServiceCondition } from '../../model/services/service-summary.ts';
import type { PartitionCounts, PartitionStatus } from '../../model/services/partition-status.ts';
import type { CheckStatus, CheckSummary, ServiceMode } from '../../model/services/service.ts';

/** Key-value pairs. An object would be unsafe, because keys come from the network and may be `__proto__`. */
export type Pairs = readonly (readonly [key: string, value: string])[];

export interface ShownNode {
  readonly name: string;
  readonly address: string;
  readonly status: MemberStatus;
  /** When the node entered its current status. */
  readonly since: number;
  /** Whether `since` is only the time at which the agent learned of the node, as after the agent's restart. */
  readonly isFirstSight: boolean;
  readonly tags: Pairs;
}

/** A node's row in the list of nodes. */
export interface NodeSummary {
  readonly node: ShownNode;
  readonly services: number;
  /** Describes the problems of the node or its services. Empty if there are none. */
  readonly trouble: string;
  /** The number of its instances that are critical although they should be serving. */
  readonly critical: number;
  /** Whether it has a problem that is not planned maintenance or a drain. */
  readonly hasFault: boolean;
  /** The status of its own checks, if it is alive and one of them fails. */
  readonly tone: 'warning' | 'critical' | undefined;
}

/** A service's row in the list of services. */
export interface ServiceOverview extends ServiceCondition {
  readonly tags: readonly string[];
  readonly partitions: PartitionCounts | undefined;
}

export interface ShownInstance {
  /** The service name. Empty if this entry describes the node itself: its own checks and its maintenance state. */
  readonly service: string;
  readonly id: string;
  readonly node: string;
  readonly address: string;
  readonly taggedAddresses: Pairs;
  readonly tags: readonly string[];
  readonly meta: Pairs;
  readonly zone: string;
  readonly mode: ServiceMode;
  readonly maintenanceReason?: string | undefined;
  readonly nodeMaintenanceReason?: string | undefined;
  /** The worst status among the checks of the instance's node; `undefined` if they all pass. */
  readonly nodeHealth?: 'warning' | 'critical' | undefined;
  /** The worst status among the checks of the instance and of its node. */
  readonly status: CheckStatus;
  readonly checks: readonly CheckSummary[];
  readonly nodeStatus: 'alive' | 'suspect' | 'leaving' | 'failed';
  /** Whether the registry's `resolve` returns this instance to clients. */
  readonly isUsable: boolean;
  readonly isLongGone?: boolean | undefined;
  readonly avoidance?: Avoidance | undefined;
}

/** Identifies an instance. */
export type InstanceKey = readonly [service: string, node: string, id: string];

/** Selects the instances of a view: those of one service, or those on one node. */
export type InstanceScope = { readonly service: string } | { readonly node: string };

/** One entry of the history: a sentence about what happened to a node. */
export interface ShownStep {
  /** The position of this entry in the history. The position is also the entry's id. */
  readonly index: number;
  readonly at: number;
  readonly name: string;
  /** The status of the node after this history entry. */
  readonly status: MemberStatus | 'reaped' | 'unknown';
  readonly text: string;
}

/**
 * A summary of each node and each service. It is sent first, and again after the client has fallen behind. It has no
 * instances, because those of a large fleet take many megabytes. A view fetches its own, and applies the changes to them.
 */
export interface AllMessage {
  readonly kind: 'all';
  readonly now: number;
  /** The name of the node that reports this view of the cluster. */
  readonly observer: string;
  /** The release of Folkmoot that this node runs. */
  readonly release: string;
  readonly datacenter: string;
  readonly nodes: readonly NodeSummary[];
  readonly services: readonly ServiceOverview[];
  /** The latest history entries, oldest first. */
  readonly steps: readonly ShownStep[];
  /** The reason for the registry's freeze, or `''`. A frozen registry keeps the services of failed nodes. */
  readonly freeze: string;
  /** Set until the callers have had the time to answer. Until then, no instance has an `avoidance`. */
  readonly isAsking: boolean;
  /** Says that the callers avoid more instances than they could name, or is `''`. */
  readonly unlisted: string;
}

/**
 * The changes since the last message. It is harmless to apply a change twice. The agent sends this message at least
 * every {@link beatMs}, even if nothing changed. If the messages stop, the page knows that the agent is gone.
 */
export interface ChangesMessage {
  readonly kind: 'changes';
  readonly now: number;
  readonly nodes: readonly NodeSummary[];
  readonly goneNodes: readonly string[];
  readonly services: readonly ServiceOverview[];
  /** The lower-case names of the services that have lost their last instance. */
  readonly goneServices: readonly string[];
  readonly instances: readonly ShownInstance[];
  readonly goneInstances: readonly InstanceKey[];
  readonly steps: readonly ShownStep[];
  readonly freeze: string;
  readonly isAsking: boolean;
  readonly unlisted: string;
}

export type LiveMessage = AllMessage | ChangesMessage;

/** An answer that comes from the journal. */
interface FromJournal {
  /** The journal knows nothing of the time before this. */
  readonly beginsAt: number;
}

/** Maximum number of entries in a {@link ShownHistory}. It is twice as many as a journal holds by default. */
export const historyMax = 20_000;

export interface ShownHistory extends FromJournal {
  /** The latest entries, oldest first. */
  readonly steps: readonly ShownStep[];
}

export interface ShownServiceHistory {
  /** The latest entries, oldest first. */
  readonly steps: readonly ServiceStep[];
  /** Set if older changes are missing. */
  readonly beginsAt: number | undefined;
}

/** Why a node has its status. */
export interface ShownReasons extends FromJournal {
  readonly steps: readonly Pick<ShownStep, 'at' | 'text'>[];
  /** A note on what is missing from the node's history in `steps`; empty if nothing is missing. */
  readonly remark: string;
}

/** The cluster at an earlier time. */
export interface ShownThen extends FromJournal {
  readonly nodes: readonly ShownNode[];
  /** The times of the nearest history entries before and after that time. */
  readonly previous: number | undefined;
  readonly next: number | undefined;
}

export interface ShownPartitions extends PartitionStatus {
  /** The latest server that has gone and not come back. One that is away for a restart is not among `servers`. */
  readonly lastGone: { readonly node: string; readonly at: number } | undefined;
}

/** The network coordinate of a node. */
export interface ShownPlace extends Coordinate {
  readonly name: string;
}

/** Maximum time between two messages to the web page. */
export const beatMs = 2_000;
