/** The raw data from which the metrics of a node are computed. */

import type { HistogramCounts } from '../../utils/histogram.ts';
import type { Member } from '../../model/members/member.ts';
import type { PartitionStatus } from '../../model/services/partition-status.ts';
import type { NodeStats } from '../../node/api.ts';
import type { LastReload } from '../../node/internals.ts';
import type { RequestTally } from '../../node/observing/request-tally.ts';
import type { Freeze, ServiceInstance } from '../../registry/api.ts';
import type { Avoidances } from '../../registry/lookup/avoidances.ts';

export interface Reading {
  readonly name: string;
  /** The time of the reading, by the clock of the members' records. */
  readonly now: number;
  /** Returns the member's name for each failure in the last `ms`. */
  readonly failuresWithin: (ms: number) => readonly string[];
  readonly members: readonly Member[];
  /** The node's statistics; `undefined` until the engine's thread has answered for the first time. */
  readonly stats: NodeStats | undefined;
  /** The data about services; `undefined` if the node has no open registry. */
  readonly services: Services | undefined;
  readonly requests: Pick<RequestTally, 'http' | 'dns' | 'waiting'>;
  readonly lastReload: LastReload | undefined;
  /** Delays of the main thread's event loop in ms. */
  readonly lag: HistogramCounts;
}

export interface Services {
  /** All known instances, by service name. */
  readonly instances: ReadonlyMap<string, readonly ServiceInstance[]>;
  readonly freeze: Freeze;
  /** How often this process's clients have avoided each instance, and the instances of each service. */
  readonly avoidances: Pick<Avoidances, 'counts' | 'totals'>;
  readonly partitions: readonly PartitionStatus[];
}
