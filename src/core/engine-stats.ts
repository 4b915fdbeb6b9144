/** The engine's statistics, as `stats()` returns them. */

import type { CatalogueStats } from '../catalogue/view.ts';
import type { CatalogueSync } from './replication/sync.ts';
import type { DropReason } from './codec.ts';
import type { EngineScope } from './scopes.ts';
import type { EngineMeasures } from './tally.ts';
import type { Tethers } from './detection/tethers.ts';

/** How many broadcasts wait to be gossiped. */
export interface QueueSizes {
  readonly nodeQueue: number;
  readonly intentQueue: number;
  readonly eventQueue: number;
  readonly queryQueue: number;
}

/** The engine's statistics, as plain data. */
export interface EngineStats extends QueueSizes {
  readonly members: number;
  readonly failed: number;
  readonly left: number;
  /** Lifeguard's local health score. 0 is healthy, and a higher score is worse. */
  readonly healthScore: number;
  /** Present while this node cannot reach most members. The fault is then probably this node's own. */
  readonly isCutOff?: true;
  readonly incarnation: number;
  readonly memberTime: number;
  readonly eventTime: number;
  readonly queryTime: number;
  /** Number of pending timers. This includes stale timers, which are dropped when they fire. */
  readonly timers: number;
  /** Number of TCP requests that are waiting for a result. */
  readonly exchanges: number;
  /** Number of tethers. A tether is an idle TCP connection to a Folkmoot node, and breaks when either process dies. */
  readonly tethers: number;
  readonly probes: number;
  readonly probesFailed: number;
  readonly refutations: number;
  /** Number of times that this node's coordinate became invalid and was reset. */
  readonly coordinateResets: number;
  /** Number of rejected coordinates and round-trip times. */
  readonly coordinatesRejected: number;
  /** The statistics of the service catalogue. Present once the catalogue is open. */
  readonly catalogue?: CatalogueStats;
  readonly measures: EngineMeasures;
  readonly drops: Readonly<Partial<Record<DropReason, number>>>;
}

export function engineStats(
  ctx: EngineScope,
  tethers: Tethers,
  catalogue: CatalogueSync,
): EngineStats {
  const { memberClock, eventClock, queryClock } = ctx;
  return {
    members: ctx.census.known,
    failed: ctx.census.failed,
    left: ctx.census.left,
    healthScore: ctx.awareness.score,
    ...(ctx.reach !== 'most' && { isCutOff: true }),
    incarnation: ctx.members.get(ctx.options.name)?.incarnation ?? 0,
    memberTime: memberClock.time,
    eventTime: eventClock.time,
    queryTime: queryClock.time,
    ...queueSizes(ctx),
    timers: ctx.deadlines.size,
    exchanges: ctx.exchanges.size,
    tethers: tethers.size,
    probes: ctx.tally.probes,
    probesFailed: ctx.tally.probesFailed,
    refutations: ctx.refutations,
    coordinateResets: ctx.coordinates?.resets ?? 0,
    coordinatesRejected: ctx.coordinates?.rejected ?? 0,
    ...catalogue.stats(),
    measures: ctx.tally.measures,
    drops: { ...ctx.tally.drops },
  };
}

export function queueSizes(ctx: EngineScope): QueueSizes {
  return {
    nodeQueue: ctx.broadcasts.nodes.size,
    intentQueue: ctx.broadcasts.intents.size,
    eventQueue: ctx.broadcasts.events.size + ctx.sentEvents.size,
    queryQueue: ctx.broadcasts.queries.size,
  };
}
