/**
 * Counters and measurements of an engine. They are only for `stats()`; no decision depends on them.
 */

import type { Fact } from '../model/fact.ts';
import { Histogram } from '../model/histogram.ts';
import type { HistogramCounts } from '../model/histogram.ts';
import { Sampler } from '../model/samples.ts';
import type { Samples } from '../model/samples.ts';

/** Metrics of Serf and memberlist that the other numbers in `stats()` do not cover. */
export interface EngineMeasures {
  /** Accepted alive, suspect and dead messages, including this node's own. */
  readonly claimsAlive: number;
  readonly claimsSuspect: number;
  readonly claimsDead: number;
  /** Acks and responses to queries of this node, one of each per member. */
  readonly queryAcks: number;
  readonly queryResponses: number;
  readonly queryDuplicateAcks: number;
  readonly queryDuplicateResponses: number;
  /** Round trips shorter than the clock's resolution. */
  readonly zeroRoundTrips: number;
  /** Probes with an extended deadline, because of this node's local health. */
  readonly probesDegraded: number;
  /** Members declared failed with fewer confirmations of the suspicion than wanted. */
  readonly suspicionsUnconfirmed: number;
  /** How long probes took, answered or not, in ms. */
  readonly probeMs: Samples;
  /** The durations of `probeMs`, counted in buckets. */
  readonly probeTimes: HistogramCounts;
  /** Suspicions of other members that were refuted by a newer alive message. */
  readonly suspicionsRefuted: number;
  /** Bytes of each Serf message in packets and streams. */
  readonly messageBytesReceived: Samples;
  /** Bytes of each gossiped Serf message, counted at each transmission. */
  readonly messageBytesSent: Samples;
  /** How far each measured round trip moved this node's coordinate, in ms. */
  readonly coordinateMovedMs: Samples;
}

/**
 * Bucket limits in ms. They range from a round trip inside one machine to the longest deadline of an unhealthy node.
 */
const probeLimitsMs = [0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000];

export class Tally {
  readonly #messages = { alive: 0, suspect: 0, dead: 0 };
  readonly #probeMs = new Sampler();
  readonly #probeTimes = new Histogram(probeLimitsMs);
  #suspicionsRefuted = 0;
  gossipRounds = 0;
  queryAcks = 0;
  queryResponses = 0;
  queryDuplicateAcks = 0;
  queryDuplicateResponses = 0;
  zeroRoundTrips = 0;
  probesDegraded = 0;
  suspicionsUnconfirmed = 0;
  readonly messageBytesReceived = new Sampler();
  readonly messageBytesSent = new Sampler();
  readonly coordinateMovedMs = new Sampler();

  /** If the fact results from an accepted message, counts that message. */
  fact({ kind }: Fact): void {
    const type = messageTypeOf.get(kind);
    if (type !== undefined) this.#messages[type] += 1;
    if (kind === 'node-refuted') this.#suspicionsRefuted += 1;
  }

  /** Records how long a probe took, answered or not. */
  probed(ms: number): void {
    this.#probeMs.add(ms);
    this.#probeTimes.add(ms);
  }

  get measures(): EngineMeasures {
    return {
      claimsAlive: this.#messages.alive,
      claimsSuspect: this.#messages.suspect,
      claimsDead: this.#messages.dead,
      queryAcks: this.queryAcks,
      queryResponses: this.queryResponses,
      queryDuplicateAcks: this.queryDuplicateAcks,
      queryDuplicateResponses: this.queryDuplicateResponses,
      zeroRoundTrips: this.zeroRoundTrips,
      probesDegraded: this.probesDegraded,
      suspicionsUnconfirmed: this.suspicionsUnconfirmed,
      probeMs: this.#probeMs.samples,
      probeTimes: this.#probeTimes.counts,
      suspicionsRefuted: this.#suspicionsRefuted,
      messageBytesReceived: this.messageBytesReceived.samples,
      messageBytesSent: this.messageBytesSent.samples,
      coordinateMovedMs: this.coordinateMovedMs.samples,
    };
  }
}

type MessageType = 'alive' | 'suspect' | 'dead';

/** The type of message from which each fact results. Confirmations of a suspicion are not counted, as in memberlist. */
const messageTypeOf: ReadonlyMap<Fact['kind'], MessageType> = new Map([
  ['node-joined', 'alive'],
  ['node-refreshed', 'alive'],
  ['node-refuted', 'alive'],
  ['node-suspected', 'suspect'],
  ['node-failed', 'dead'],
  ['node-left', 'dead'],
]);
