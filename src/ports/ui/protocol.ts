/** What the page is sent: lines of JSON. All times are milliseconds since the Unix epoch, by the clock of the agent. */

import type { Coordinate } from '../../coordinates/coordinate.ts';
import type { MemberStatus } from '../../model/member.ts';
import type { CheckStatus, CheckSummary, ServiceMode } from '../../model/service.ts';

/** Keys and values; not an object, because the keys come from the network (`__proto__` is a valid one). */
export type Pairs = readonly (readonly [key: string, value: string])[];

export interface ShownNode {
  readonly name: string;
  readonly address: string;
  readonly status: MemberStatus;
  /** When it got this status. */
  readonly since: number;
  readonly tags: Pairs;
}

export interface ShownInstance {
  /** Empty for the checks and the maintenance of a node itself. */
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
  /** The worst status among the checks of its node, unless they all pass. */
  readonly nodeHealth?: 'warning' | 'critical' | undefined;
  /** The worst status of its checks and of those of its node. */
  readonly status: CheckStatus;
  readonly checks: readonly CheckSummary[];
  readonly nodeStatus: 'alive' | 'suspect' | 'leaving' | 'failed';
  /** Whether `resolve` returns it. */
  readonly isUsable: boolean;
}

/** Identifies an instance. */
export type InstanceKey = readonly [service: string, node: string, id: string];

/** Something that happened to a node, in words. */
export interface ShownStep {
  /** Identifies the step, and orders the steps. */
  readonly index: number;
  readonly at: number;
  readonly name: string;
  /** The status of the node afterwards. */
  readonly status: MemberStatus | 'reaped' | 'unknown';
  readonly text: string;
}

/** Everything that the page shows live: the first message, and the next one after the client was too slow. */
export interface AllMessage {
  readonly kind: 'all';
  readonly now: number;
  /** The node whose view this is. */
  readonly observer: string;
  readonly datacenter: string;
  readonly nodes: readonly ShownNode[];
  readonly instances: readonly ShownInstance[];
  /** The latest ones, oldest first. */
  readonly steps: readonly ShownStep[];
  /** Why the registry is frozen, so that it keeps the services of failed nodes; empty if it is not. */
  readonly freeze: string;
}

/**
 * What has changed since the last message. Applying it twice does no harm. Sent at the latest after {@link beatMs}, so
 * that the page notices when the agent is gone.
 */
export interface ChangesMessage {
  readonly kind: 'changes';
  readonly now: number;
  readonly nodes: readonly ShownNode[];
  readonly goneNodes: readonly string[];
  readonly instances: readonly ShownInstance[];
  readonly goneInstances: readonly InstanceKey[];
  readonly steps: readonly ShownStep[];
  readonly freeze: string;
}

export type LiveMessage = AllMessage | ChangesMessage;

/** Why a node has its status. */
export interface ShownReasons {
  readonly steps: readonly Pick<ShownStep, 'at' | 'text'>[];
  /** What is missing from them; empty if nothing is. */
  readonly remark: string;
}

/** A node as it was at an earlier time. */
export type ShownThen = Pick<ShownNode, 'name' | 'address' | 'status' | 'since'>;

/** The network coordinate of a node. */
export interface ShownPlace extends Coordinate {
  readonly name: string;
}

/** The longest time between two messages. */
export const beatMs = 10_000;
