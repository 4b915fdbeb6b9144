/** Reports the events and counters of a node as metrics, under the names that Serf and memberlist use. */

import { PerformanceObserver } from 'node:perf_hooks';
import { Subscription } from 'rxjs';

import type { FolkmootNode } from '../../node/api.ts';
import type { MemberEvent } from '../../streams/member-events.ts';
import type { Metrics } from '../agent-parts.ts';
import { metricTimes } from './metric-limits.ts';
import { pollStats } from './poll-stats.ts';

export const feedTimes = {
  /** Interval for reading the node's counters if metrics are sent to a server. */
  pollMs: 2_000,
  /**
   * Interval for reading the node's counters if there is no metrics server. Each read wakes the main thread and the
   * worker thread. To save CPU time, this interval is longer than `pollMs`.
   */
  restfulPollMs: metricTimes.intervalMs,
  /** A failed member that comes back within this time counts as flapping, as in Serf. */
  flapMs: 60_000,
} as const;

type Fed = Pick<FolkmootNode, 'members' | 'member$' | 'event$' | 'query$' | 'stats' | 'closed'>;

/** Reports the node's metrics until the node shuts down or the caller unsubscribes. */
export function feedMetrics(node: Fed, metrics: Metrics): Subscription {
  const feeding = new Subscription();
  feeding.add(feedMembers(node, metrics));
  feeding.add(node.event$.subscribe(namedCounter(metrics, 'serf.events')));
  feeding.add(node.query$.subscribe(namedCounter(metrics, 'serf.queries')));
  feeding.add(feedPauses(metrics));
  const pollMs = metrics.isSent ? feedTimes.pollMs : feedTimes.restfulPollMs;
  feeding.add(pollStats(node, metrics, pollMs));
  // `closed` never rejects.
  void node.closed.then(() => feeding.unsubscribe());
  return feeding;
}

/** Messages arrive in batches, so each name is reported once, at the end of its batch. */
function namedCounter(metrics: Metrics, what: string): (message: { name: string }) => void {
  const counts = new Map<string, number>();
  const report = (): void => {
    counts.forEach((times, name) => {
      metrics.count(what, 1, times);
      metrics.count(`${what}.${name}`, 1, times);
    });
    counts.clear();
  };
  return ({ name }) => {
    if (counts.size === 0) process.nextTick(report);
    counts.set(name, (counts.get(name) ?? 0) + 1);
  };
}

function feedMembers(node: Fed, metrics: Metrics): Subscription {
  /** For each member whose status is `failed`, the time at which it failed. */
  const failedAt = new Map<string, number>();
  for (const { status } of node.members.values()) {
    if (status === 'alive') metrics.count('serf.member.join');
  }
  return node.member$.subscribe((event) => {
    for (const { name } of event.members) countMember(event, name, failedAt, metrics);
  });
}

function countMember(
  { kind, cause, at }: MemberEvent,
  name: string,
  failedAt: Map<string, number>,
  metrics: Metrics,
): void {
  switch (kind) {
    case 'member-join':
      if (at - (failedAt.get(name) ?? -Infinity) < feedTimes.flapMs) {
        metrics.count('serf.member.flap');
      }
      failedAt.delete(name);
      metrics.count('serf.member.join');
      return;
    case 'member-update':
      metrics.count('serf.member.update');
      return;
    case 'member-failed':
    case 'member-leave':
      if (kind === 'member-failed') failedAt.set(name, at);
      else failedAt.delete(name);
      // As in Serf, do not count a failed member a second time when it is forced to leave.
      if (cause.kind === 'intent' || cause.kind === 'command') return;
      metrics.count(`serf.member.${kind === 'member-failed' ? 'failed' : 'left'}`);
      return;
    case 'member-reap':
      failedAt.delete(name);
      return;
    default:
      kind satisfies never;
  }
}

/** Reports this thread's garbage collection pauses, under the names that Serf uses for Go's garbage collector. */
function feedPauses(metrics: Metrics): () => void {
  const nanoseconds = 1e6;
  const totals = { runs: 0, pauseNs: 0 };
  const report = (): void => {
    metrics.gauge('runtime.total_gc_runs', totals.runs);
    metrics.gauge('runtime.total_gc_pause_ns', totals.pauseNs);
  };
  const observer = new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) {
      totals.runs += 1;
      totals.pauseNs += duration * nanoseconds;
      metrics.sample('runtime.gc_pause_ns', duration * nanoseconds);
    }
    report();
  });
  observer.observe({ entryTypes: ['gc'] });
  report();
  return () => observer.disconnect();
}
