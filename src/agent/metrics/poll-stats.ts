/** Reads the counters of a node periodically, and reports their changes as metrics under Serf's names. */

import { getHeapStatistics } from 'node:v8';

import type { Samples } from '../../utils/samples.ts';
import { samplesSince } from '../../utils/samples.ts';
import type { FolkmootNode, NodeStats } from '../../node/api.ts';
import type { Metrics } from '../agent-parts.ts';

/** Interval for reporting the lengths of the node's queues, as in Serf. */
const queueSampleMs = 30_000;

type Polled = Pick<FolkmootNode, 'members' | 'stats'>;

/** Polls the node's counters every `everyMs`, and reports them. Returns a function that stops the polling. */
export function pollStats(node: Polled, metrics: Metrics, everyMs: number): () => void {
  const poll = new Poll(node, metrics, queueSampleMs / everyMs);
  const timer = setInterval(() => poll.run(), everyMs).unref();
  return () => clearInterval(timer);
}

/** The cumulative counters. Each is reported as its increase since the last reading. */
const counters: Readonly<Record<string, (stats: NodeStats) => number>> = {
  'memberlist.udp.sent': ({ bytesSent, measures }) => bytesSent - measures.streamBytesSent,
  'memberlist.udp.received': ({ bytesReceived, measures }) =>
    bytesReceived - measures.streamBytesReceived,
  'memberlist.tcp.sent': ({ measures }) => measures.streamBytesSent,
  'memberlist.tcp.accept': ({ streamsServed }) => streamsServed,
  'memberlist.tcp.connect': ({ streamsDialled }) => streamsDialled,
  'memberlist.msg.alive': ({ measures }) => measures.claimsAlive,
  'memberlist.msg.suspect': ({ measures }) => measures.claimsSuspect,
  'memberlist.msg.dead': ({ measures }) => measures.claimsDead,
  'memberlist.degraded.probe': ({ measures }) => measures.probesDegraded,
  'memberlist.degraded.timeout': ({ measures }) => measures.suspicionsUnconfirmed,
  'serf.query_acks': ({ measures }) => measures.queryAcks,
  'serf.query_responses': ({ measures }) => measures.queryResponses,
  'serf.query_duplicate_acks': ({ measures }) => measures.queryDuplicateAcks,
  'serf.query_duplicate_responses': ({ measures }) => measures.queryDuplicateResponses,
  'serf.coordinate.rejected': ({ coordinatesRejected }) => coordinatesRejected,
  'serf.coordinate.zero-rtt': ({ measures }) => measures.zeroRoundTrips,
};

/** The metrics that are series of samples. Each sample is reported once. */
const samplers: Readonly<Record<string, (stats: NodeStats) => Samples | undefined>> = {
  'memberlist.probeNode': ({ measures }) => measures.probeMs,
  'memberlist.gossip': ({ measures }) => measures.gossipMs,
  'memberlist.pushPullNode': ({ measures }) => measures.pushPullMs,
  // HashiCorp's memberlist reports this metric for encrypted messages only.
  'memberlist.size.remote': ({ encrypted, measures }) =>
    encrypted ? measures.stateBytesReceived : undefined,
  'serf.msgs.received': ({ measures }) => measures.messageBytesReceived,
  'serf.msgs.sent': ({ measures }) => measures.messageBytesSent,
  'serf.coordinate.adjustment-ms': ({ measures }) => measures.coordinateMovedMs,
  'serf.snapshot.appendLine': ({ snapshot }) => snapshot?.appendMs,
  'serf.snapshot.compact': ({ snapshot }) => snapshot?.compactMs,
};

const queues = {
  'serf.queue.Intent': 'intentQueue',
  'serf.queue.Event': 'eventQueue',
  'serf.queue.Query': 'queryQueue',
  'memberlist.queue.broadcasts': 'nodeQueue',
} as const satisfies Readonly<Record<string, keyof NodeStats>>;

class Poll {
  readonly #node: Polled;
  readonly #metrics: Metrics;
  readonly #queuePolls: number;
  #last: NodeStats | undefined;
  #count = 0;
  #isRunning = false;

  constructor(node: Polled, metrics: Metrics, queuePolls: number) {
    this.#node = node;
    this.#metrics = metrics;
    this.#queuePolls = queuePolls;
  }

  run(): void {
    this.#process();
    this.#members();
    // Skip this reading if the previous `stats()` call has not finished yet.
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#node
      .stats()
      .then((stats) => this.#report(stats))
      // `stats()` rejects while the node is shutting down.
      .catch(() => undefined)
      .finally(() => {
        this.#isRunning = false;
      });
  }

  #process(): void {
    this.#metrics.gauge('runtime.alloc_bytes', getHeapStatistics().used_heap_size);
    try {
      this.#metrics.gauge('runtime.sys_bytes', process.memoryUsage.rss());
    } catch {
      // `rss()` reads a file, so it fails when the process has no free file descriptors.
    }
  }

  #members(): void {
    const states = { alive: 0, suspect: 0, dead: 0, left: 0 };
    for (const { nodeState } of this.#node.members.values()) {
      if (nodeState === 'failed') states.dead += 1;
      else if (nodeState !== 'unknown') states[nodeState] += 1;
    }
    for (const [state, count] of Object.entries(states)) {
      this.#metrics.gauge(`memberlist.node.instances.${state}`, count);
    }
  }

  #report(stats: NodeStats): void {
    const last = this.#last;
    for (const [name, read] of Object.entries(counters)) {
      const now = read(stats);
      // If `now` is lower than `before`, the counter has restarted from zero.
      const before = last === undefined ? 0 : read(last);
      const more = now >= before ? now - before : now;
      if (more > 0) this.#metrics.count(name, more);
    }
    for (const [name, read] of Object.entries(samplers)) {
      const now = read(stats);
      if (now === undefined) continue;
      for (const value of samplesSince(last && read(last), now)) this.#metrics.sample(name, value);
    }
    this.#gauges(stats);
    this.#count += 1;
    this.#last = stats;
  }

  #gauges(stats: NodeStats): void {
    const { healthScore, measures } = stats;
    if (healthScore !== (this.#last?.healthScore ?? 0)) {
      this.#metrics.gauge('memberlist.health.score', healthScore);
    }
    const [size] = samplesSince(this.#last?.measures.stateBytesSent, measures.stateBytesSent).slice(
      -1,
    );
    if (size !== undefined) this.#metrics.gauge('memberlist.size.local', size);
    if (this.#count % this.#queuePolls !== 0) return;
    for (const [name, key] of Object.entries(queues)) this.#metrics.sample(name, stats[key]);
  }
}
