/** Counters and measurements of an engine. They are only for `stats()`; no decision depends on them. */

import type { Fact } from '../model/members/fact.ts';
import { Histogram } from '../utils/histogram.ts';
import type { HistogramCounts } from '../utils/histogram.ts';
import { Sampler } from '../utils/samples.ts';
import type { Samples } from '../utils/samples.ts';
import type { DropReason } from './codec.ts';

/** The Serf and memberlist metrics that have no field of their own in `stats()`. */
export interface EngineMeasures {
  /** Numbers of alive, suspect and dead messages that were accepted, including those that this node created. */
  readonly claimsAlive: number;
  readonly claimsSuspect: number;
  readonly claimsDead: number;
  /**
   * Numbers of acks and responses to this node's queries. A repeated ack or response from the same member is counted
   * only in `queryDuplicateAcks` or `queryDuplicateResponses`.
   */
  readonly queryAcks: number;
  readonly queryResponses: number;
  readonly queryDuplicateAcks: number;
  readonly queryDuplicateResponses: number;
  /** Number of round trips that were shorter than the clock's resolution. */
  readonly zeroRoundTrips: number;
  /** Number of probes whose deadline was extended because this node was unhealthy. */
  readonly probesDegraded: number;
  /** Number of suspicions that timed out with fewer confirmations than expected. */
  readonly suspicionsUnconfirmed: number;
  /** The durations of all probes in ms, whether they were answered or not. */
  readonly probeMs: Samples;
  /** A histogram of the probe durations in `probeMs`. */
  readonly probeTimes: HistogramCounts;
  /** How often a suspected member (other than this node) has refuted the suspicion. */
  readonly suspicionsRefuted: number;
  /** The sizes in bytes of the Serf messages that were received in packets and streams. */
  readonly messageBytesReceived: Samples;
  /** The sizes in bytes of the Serf messages that were gossiped. Each transmission is one sample. */
  readonly messageBytesSent: Samples;
  /** The distances that this node's coordinate has moved, in ms. Each update of the coordinate is one sample. */
  readonly coordinateMovedMs: Samples;
}

/** The upper limits of the histogram buckets for probe durations, in ms. */
const probeLimitsMs = [0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000];

export class Tally {
  readonly #messages = { alive: 0, suspect: 0, dead: 0 };
  readonly #probeMs = new Sampler();
  readonly #probeTimes = new Histogram(probeLimitsMs);
  #suspicionsRefuted = 0;
  readonly drops: Partial<Record<DropReason, number>> = {};
  probes = 0;
  probesFailed = 0;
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

  /** Counts the alive, suspect or dead message that caused a fact. */
  fact({ kind }: Fact): void {
    const type = messageTypeOf.get(kind);
    if (type !== undefined) this.#messages[type] += 1;
    if (kind === 'node-refuted') this.#suspicionsRefuted += 1;
  }

  /** Records the Serf messages of a packet that goes to `copies` members. They are the parts from `first` on. */
  gossiped(parts: readonly Uint8Array[], first: number, copies: number): void {
    for (let index = first; index < parts.length; index += 1) {
      // Serf does not count memberlist's type byte in the size of a message.
      const bytes = (parts[index] as Uint8Array).length - 1;
      this.messageBytesSent.add(bytes, copies);
    }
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

/** The message type that causes each kind of change. As in memberlist, confirmations of a suspicion are not counted. */
const messageTypeOf: ReadonlyMap<Fact['kind'], MessageType> = new Map([
  ['node-joined', 'alive'],
  ['node-refreshed', 'alive'],
  ['node-refuted', 'alive'],
  ['node-suspected', 'suspect'],
  ['node-failed', 'dead'],
  ['node-left', 'dead'],
]);
