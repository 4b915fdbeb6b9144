/** Network metrics that the driver reports together with the engine's metrics. */

import type { EngineMeasures } from '../core/tally.ts';
import { Sampler } from '../utils/samples.ts';
import type { Samples } from '../utils/samples.ts';
import type { TransportCounters } from './network/transport.ts';

/** Metrics that Serf and memberlist also report. Each metric is either a counter or a set of recent samples. */
export interface RuntimeMeasures extends EngineMeasures {
  readonly streamBytesReceived: number;
  readonly streamBytesSent: number;
  /** Durations of gossip rounds in ms, including encryption and sending. */
  readonly gossipMs: Samples;
  /** Durations of push/pull exchanges in ms. Joins and failed exchanges are included. */
  readonly pushPullMs: Samples;
  /** `stateBytesSent` and `stateBytesReceived` hold the sizes of push/pull messages, in bytes. */
  readonly stateBytesSent: Samples;
  readonly stateBytesReceived: Samples;
}

export class DriverTally {
  readonly gossipMs = new Sampler();
  readonly pushPullMs = new Sampler();
  readonly stateBytesSent = new Sampler();
  readonly stateBytesReceived = new Sampler();

  measures(engine: EngineMeasures, counters: Readonly<TransportCounters>): RuntimeMeasures {
    const { streamBytesReceived, streamBytesSent } = counters;
    return {
      ...engine,
      streamBytesReceived,
      streamBytesSent,
      gossipMs: this.gossipMs.samples,
      pushPullMs: this.pushPullMs.samples,
      stateBytesSent: this.stateBytesSent.samples,
      stateBytesReceived: this.stateBytesReceived.samples,
    };
  }
}
