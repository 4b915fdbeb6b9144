/** The numbers of an engine for `stats()`. */

import type { CatalogueStats } from '../catalogue/view.ts';
import type { CatalogueSync } from './catalogue/sync.ts';
import type { DropReason } from './codec.ts';
import type { Context } from './context.ts';
import type { EngineMeasures } from './tally.ts';
import type { Tethers } from './tethers.ts';

/** How many broadcasts wait to be gossiped. */
export interface QueueSizes {
  readonly nodeQueue: number;
  readonly intentQueue: number;
  readonly eventQueue: number;
  readonly queryQueue: number;
}

/** Plain data. */
export interface EngineStats extends QueueSizes {
  readonly members: number;
  readonly failed: number;
  readonly left: number;
  /** Lifeguard's local health: 0 is healthy. */
  readonly healthScore: number;
  readonly incarnation: number;
  readonly memberTime: number;
  readonly eventTime: number;
  readonly queryTime: number;
  /** Armed timers, including stale ones, which are dropped when they fire. */
  readonly timers: number;
  /** Stream exchanges whose outcome is pending. */
  readonly exchanges: number;
  /** Tethers: idle connections to other Folkmoot nodes, which reveal a dead process. */
  readonly tethers: number;
  readonly probes: number;
  readonly probesFailed: number;
  readonly refutations: number;
  /** How often this node's coordinate became invalid and was reset. */
  readonly coordinateResets: number;
  /** Coordinates and round trips of other nodes that were rejected. */
  readonly coordinatesRejected: number;
  /** Present once the catalogue is open. */
  readonly catalogue?: CatalogueStats;
  readonly measures: EngineMeasures;
  readonly drops: Readonly<Partial<Record<DropReason, number>>>;
}

export function engineStats(ctx: Context, tethers: Tethers, catalogue: CatalogueSync): EngineStats {
  const { memberClock, eventClock, queryClock } = ctx;
  return {
    members: ctx.knownMembers,
    failed: ctx.failedMembers,
    left: ctx.leftMembers,
    healthScore: ctx.awareness.score,
    incarnation: ctx.members.get(ctx.options.name)?.incarnation ?? 0,
    memberTime: memberClock.time,
    eventTime: eventClock.time,
    queryTime: queryClock.time,
    ...queueSizes(ctx),
    timers: ctx.deadlines.size,
    exchanges: ctx.exchanges.size,
    tethers: tethers.size,
    probes: ctx.probes,
    probesFailed: ctx.probesFailed,
    refutations: ctx.refutations,
    coordinateResets: ctx.coordinates?.resets ?? 0,
    coordinatesRejected: ctx.coordinates?.rejected ?? 0,
    ...catalogue.stats(),
    measures: ctx.tally.measures,
    drops: { ...ctx.drops },
  };
}

export function queueSizes(ctx: Context): QueueSizes {
  return {
    nodeQueue: ctx.nodeBroadcasts.size,
    intentQueue: ctx.intentBroadcasts.size,
    eventQueue: ctx.eventBroadcasts.size,
    queryQueue: ctx.queryBroadcasts.size,
  };
}
