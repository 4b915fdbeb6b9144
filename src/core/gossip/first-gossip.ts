/**
 * Sends new broadcasts at once instead of at the next gossip interval (docs/internals/adr/0013). The first round of
 * each broadcast is routed along the ring, so that this round reaches every node. The remaining transmissions
 * compensate for lost packets. They go to random nodes at the gossip intervals.
 */

import type { Member } from '../../model/members/member.ts';
import { sample } from '../../utils/random.ts';
import { neighboursOf, robustDegree, withSpares } from './ring.ts';
import type { GossipScope } from '../scopes.ts';
import { isAliveOrSuspect } from '../membership/census.ts';
import { retransmitLimit } from '../scaling.ts';
import { hasFirstRounds, fitsAnother, sendUnsentBroadcasts } from './gossip.ts';

/** Maximum number of gossip rounds that are sent in one burst, without a pause. */
const burstRoundsMax = 4;

/**
 * Rate limit for sending new broadcasts, in gossip rounds per gossip interval. The limit is an average, so short bursts
 * are allowed. A large cluster has a lower limit. At the limit, new broadcasts wait and are then sent together.
 */
const roundsPerInterval = 4;

/**
 * The lower rate limit for rounds that carry only user events and do not fill a packet. A datagram costs about the same
 * CPU time however full it is, so a steady stream of events is sent in fewer and fuller packets. The limit for
 * forwarded events is higher, because their delay adds up over the hops.
 */
const batchesPerInterval = { own: 1.25, forwarded: 3 } as const;

/** Rounds of user events belong to one stream if they are at most this many gossip intervals apart. */
const streamGapIntervals = 1.5;

/** A stream is steady after this many rounds. */
const steadyRounds = 12;

/**
 * Cluster size at which the rate limit falls to its minimum: one gossip round per gossip interval. A smaller cluster
 * allows more rounds, because each node has fewer broadcasts to forward.
 */
const largeClusterNodes = 320;

export class FirstGossip {
  /** The time at which the rate limit will allow a full burst of gossip rounds again. */
  #refilledAt = 0;
  /** Like `#refilledAt`, for the rate limit of user events. */
  #eventsRefilledAt = 0;
  /** The number of rounds in the current stream of user events, and the time at which that stream counts as ended. */
  #streamRounds = 0;
  #streamEndsAt = -Infinity;
  #armedFor = Infinity;
  /** The time until which sending is paused. The pause starts if a gossip round could not send any broadcast. */
  #quietUntil = -Infinity;
  /** Whether the unsent user events include events of other nodes. */
  #hasEventsToForward = false;

  eventReceived(): void {
    this.#hasEventsToForward = true;
  }

  /** Sends new broadcasts, or sets a timer to send them later. */
  consider(ctx: GossipScope): void {
    if (ctx.localState === 'leaving') flushEvents(ctx);
    if (!hasFirstRounds(ctx) || ctx.broadcasts.unsent === 0) return;
    if (!ctx.hasPeers || ctx.now < this.#quietUntil) return;
    const everyMs = roundEveryMs(ctx);
    const burstMs = ((burstRoundsMax - 1) * ctx.options.gossipIntervalMs) / batchesPerInterval.own;
    const nextAt = Math.max(
      this.#refilledAt - (burstRoundsMax - 1) * everyMs,
      isPartialBatch(ctx) ? this.#eventsRefilledAt - burstMs : -Infinity,
    );
    if (ctx.now < nextAt) return this.#wakeBy(ctx, nextAt);
    this.#refilledAt = Math.max(this.#refilledAt, ctx.now) + everyMs;
    if (ctx.broadcasts.events.unsent > 0) {
      const batches = batchesPerInterval[this.#hasEventsToForward ? 'forwarded' : 'own'];
      // Rounds that were sent ahead of this limit build up no debt.
      const refilledAt = Math.min(Math.max(this.#eventsRefilledAt, ctx.now), ctx.now + burstMs);
      this.#eventsRefilledAt = refilledAt + ctx.options.gossipIntervalMs / batches;
      this.#hasEventsToForward = false;
      this.#streamRounds = ctx.now < this.#streamEndsAt ? this.#streamRounds + 1 : 1;
      this.#streamEndsAt = ctx.now + streamGapIntervals * ctx.options.gossipIntervalMs;
      ctx.sentEvents.roundSent(ctx.now, ctx.options.gossipIntervalMs);
    }
    if (sendUnsentBroadcasts(ctx, targets(ctx))) return;
    this.#quietUntil = ctx.now + ctx.options.gossipIntervalMs;
  }

  /** Makes sure that the engine takes a step no later than `at`. */
  #wakeBy(ctx: GossipScope, at: number): void {
    if (at >= this.#armedFor) return;
    this.#armedFor = at;
    ctx.deadlines.arm(at, { kind: 'first-gossip' });
  }

  /** Whether user events keep arriving, so that a packet that waits will soon be fuller. */
  isStreaming(ctx: GossipScope): boolean {
    return this.#streamRounds > burstRoundsMax && ctx.now < this.#streamEndsAt;
  }

  /** Whether the stream has lasted so long that the other nodes watch for acknowledgements too. */
  isSteady(ctx: GossipScope): boolean {
    return this.#streamRounds > steadyRounds && ctx.now < this.#streamEndsAt;
  }

  /** Called when the timer fires. The next call of {@link consider} then sends the delayed broadcasts. */
  due(): void {
    this.#armedFor = Infinity;
  }
}

/** Ignores the rate limits, because the process is about to end. No push/pull can repair an event that was never sent. */
function flushEvents(ctx: GossipScope): void {
  let hasSent = true;
  while (hasSent && ctx.broadcasts.events.unsent > 0)
    hasSent = sendUnsentBroadcasts(ctx, targets(ctx));
}

/** Whether all new broadcasts are user events, and their packet has room for more. */
function isPartialBatch(ctx: GossipScope): boolean {
  const events = ctx.broadcasts.events;
  if (events.unsent < ctx.broadcasts.unsent) return false;
  return fitsAnother(ctx, events.unsent, events.unsentBytes);
}

function roundEveryMs(ctx: GossipScope): number {
  const share = Math.max(1 / roundsPerInterval, ctx.census.live / largeClusterNodes);
  return ctx.options.gossipIntervalMs * Math.min(1, share);
}

/** The receivers of a first round. They are chosen by their position in the ring, or at random if there is no ring. */
function targets(ctx: GossipScope): readonly Member[] {
  const { ring = [], options } = ctx;
  const { gossipNodes, retransmitMult, name } = options;
  const degree = Math.min(gossipNodes, retransmitLimit(retransmitMult, ctx.census.live));
  const names =
    neighboursOf(name, ring, degree)?.successors ??
    sample(ctx.roster.names, degree, ctx.random, (other) => isTarget(ctx, other));
  // A low limit leaves no retransmissions to random nodes. A node that misses a refutation reports a false failure.
  const needsSpares =
    degree < robustDegree && gossipNodes >= robustDegree && ctx.broadcasts.nodes.unsent > 0;
  return (needsSpares ? withSpares(names, ring, name) : names)
    .filter((other) => isTarget(ctx, other))
    .map((other) => ctx.members.get(other) as Member);
}

function isTarget(ctx: GossipScope, name: string): boolean {
  return !ctx.isSelf(name) && isAliveOrSuspect(ctx.members.get(name));
}
