/** An agent's metrics: the statsd format, the dump, and the values that a node reports. */

import { Subject } from 'rxjs';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import type { Metrics } from '../../../../src/agent/agent-parts.ts';
import { Tally } from '../../../../src/core/tally.ts';
import { DriverTally } from '../../../../src/workers/driver-tally.ts';
import { transportCounters } from '../../../../src/workers/network/transport.ts';
import { feedMetrics, feedTimes } from '../../../../src/agent/metrics/feed-metrics.ts';
import { InMemory } from '../../../../src/agent/metrics/in-memory.ts';
import { metricLine } from '../../../../src/agent/metrics/metric-line.ts';
import { metricLimits } from '../../../../src/agent/metrics/metric-limits.ts';
import { openMetrics } from '../../../../src/agent/metrics/open-metrics.ts';
import type { CloseReason, NodeStats } from '../../../../src/node/api.ts';
import type { IncomingQuery } from '../../../../src/node/messaging/answers.ts';
import type { MemberEvent } from '../../../../src/streams/member-events.ts';
import type { UserEvent } from '../../../../src/streams/user-events.ts';
import { KeptLog, memberOf } from '../../../support/agents/handler-events.ts';

describe('a line', () => {
  it('has the format that Serf’s agent sends', () => {
    expect(metricLine('count', 'serf-agent.agent.ipc.accept', 1)).toBe(
      'serf-agent.agent.ipc.accept:1.000000|c\n',
    );
    expect(metricLine('sample', 'a', 0.1)).toBe('a:0.100000|ms\n');
    expect(metricLine('gauge', 'a', -2.5)).toBe('a:-2.500000|g\n');
  });

  it('has `_` in place of characters that would break the format', () => {
    expect(metricLine('sample', 'agent.invoke.a b:c | d\ne', 1)).toBe(
      'agent.invoke.a_b_c___d_e:1.000000|ms\n',
    );
  });
});

describe('a dump', () => {
  const start = Date.UTC(2024, 4, 1, 10);

  it('shows completed intervals as Go’s library does, and not the current one', () => {
    let now = start + 1_500;
    const memory = new InMemory(() => now);
    memory.add('gauge', 'g', 1);
    memory.add('gauge', 'g', 2);
    memory.add('count', 'c', 1);
    memory.add('count', 'c', 1);
    memory.add('sample', 's', 1);
    memory.add('sample', 's', 3);
    expect(memory.dump()).toBe('');
    now += 10_000;
    memory.add('count', 'later', 1);
    expect(memory.dump()).toBe(
      [
        "[2024-05-01 10:00:00 +0000 UTC][G] 'g': 2.000",
        "[2024-05-01 10:00:00 +0000 UTC][C] 'c': Count: 2 Sum: 2.000 LastUpdated: 2024-05-01 10:00:01 +0000 UTC",
        "[2024-05-01 10:00:00 +0000 UTC][S] 's': Count: 2 Min: 1.000 Mean: 2.000 Max: 3.000 Stddev: 1.414 Sum: 4.000 LastUpdated: 2024-05-01 10:00:01 +0000 UTC",
        '',
      ].join('\n'),
    );
  });

  it('is the same for a batch as for single values', () => {
    let now = start;
    const [single, batched] = [new InMemory(() => now), new InMemory(() => now)];
    for (const value of [2, 2, 2, 5, 5]) single.add('count', 'c', value);
    batched.add('count', 'c', 2, 3);
    batched.add('count', 'c', 5, 2);
    now += 10_000;
    expect(batched.dump()).toContain('Count: 5');
    expect(batched.dump()).toBe(single.dump());
  });

  it('covers the last minute', () => {
    let now = start;
    const memory = new InMemory(() => now);
    for (let interval = 0; interval < 10; interval += 1) {
      memory.add('count', `c${interval}`, 1);
      now += 10_000;
    }
    expect([...memory.dump().matchAll(/'c(\d)'/g)].map(([, number]) => number)).toEqual([
      '5',
      '6',
      '7',
      '8',
      '9',
    ]);
  });

  it('holds a limited number of names', () => {
    let now = start;
    const memory = new InMemory(() => now);
    for (let name = 0; name <= metricLimits.metricNamesMax; name += 1) {
      memory.add('count', String(name), 1);
    }
    now += 10_000;
    expect(memory.dump().split('\n')).toHaveLength(metricLimits.metricNamesMax + 1);
  });

  it('has the prefix of Serf’s agent, and no host name without a server', async () => {
    let now = start;
    const options = { statsiteAddr: undefined, statsdAddr: undefined, hostName: 'host' };
    const metrics = await openMetrics({ ...options, logger: new KeptLog().logger, now: () => now });
    metrics.gauge('memberlist.health.score', 1);
    metrics.count('agent.ipc.accept');
    metrics.count('nothing', NaN);
    now += 10_000;
    expect([...metrics.dump().matchAll(/'(.*)'/g)].map(([, name]) => name)).toEqual([
      'serf-agent.memberlist.health.score',
      'serf-agent.agent.ipc.accept',
    ]);
    await metrics.close();
  });

  it.each(['host', '', 'host:port', 'host:99999'])(
    'is refused for the server “%s”',
    async (addr) => {
      const options = { statsiteAddr: undefined, statsdAddr: addr, hostName: 'host' };
      await expect(
        openMetrics({ ...options, logger: new KeptLog().logger, now: Date.now }),
      ).rejects.toThrow(
        expect.objectContaining({
          code: 'ERR_OPTION',
          message: `statsd_addr is '${addr}'. Write host:port, such as '127.0.0.1:8125'.`,
        }),
      );
    },
  );
});

/** A node that tells what it is told, and metrics that are kept as `kind name value`. */
function fed(stats: Partial<NodeStats>[] = [], isSent = true) {
  const member$ = new Subject<MemberEvent>();
  const event$ = new Subject<UserEvent>();
  const query$ = new Subject<IncomingQuery>();
  const { promise: closed, resolve: close } = Promise.withResolvers<CloseReason>();
  const left = [...stats];
  const node = {
    member$,
    event$,
    query$,
    closed,
    members: new Map([['self', memberOf({ name: 'self' })]]),
    stats: () => Promise.resolve({ ...zero, ...left.shift() }),
  };
  const told: string[] = [];
  const metrics: Metrics = {
    isSent,
    count: (name, value = 1, times = 1) =>
      told.push(...Array<string>(times).fill(`count ${name} ${value}`)),
    sample: (name, value) => told.push(`sample ${name} ${value}`),
    gauge: (name, value) => told.push(`gauge ${name} ${value}`),
    dump: () => '',
    close: () => Promise.resolve(),
  };
  const feeding = feedMetrics(node, metrics);
  const isFolkmoot = (line: string): boolean => !line.includes(' runtime.');
  return {
    member$,
    event$,
    query$,
    feeding,
    close: () => close({ kind: 'shutdown', hasLeft: true }),
    /** What was told since the last call. */
    told: () => told.splice(0).filter(isFolkmoot),
  };
}

const measures = new DriverTally().measures(new Tally().measures, transportCounters());

const zero = {
  bytesSent: 0,
  bytesReceived: 0,
  streamsServed: 0,
  streamsDialled: 0,
  coordinatesRejected: 0,
  intentQueue: 0,
  eventQueue: 0,
  queryQueue: 0,
  nodeQueue: 0,
  healthScore: 0,
  encrypted: false,
  measures,
} as NodeStats; // The others are not read.

describe('a node', () => {
  beforeEach(() => {
    vi.useFakeTimers();
  });
  afterEach(() => {
    vi.useRealTimers();
  });

  it('counts members under Serf’s names: joins, flaps, failures, leaves, updates', () => {
    const { told, member$, feeding } = fed();
    const gossip = { kind: 'gossip', via: '' } as const;
    const about = (at: number) => ({ at, members: [memberOf({ name: 'a' })], cause: gossip });
    const intent = { kind: 'intent', time: 1, via: '' } as const;
    expect(told()).toEqual(['count serf.member.join 1']);
    member$.next({ kind: 'member-join', ...about(0) });
    expect(told()).toEqual(['count serf.member.join 1']);
    member$.next({ kind: 'member-failed', ...about(0) });
    expect(told()).toEqual(['count serf.member.failed 1']);
    member$.next({ kind: 'member-join', ...about(59_999) });
    expect(told()[0]).toBe('count serf.member.flap 1');
    member$.next({ kind: 'member-leave', ...about(60_000) });
    expect(told()[0]).toBe('count serf.member.left 1');
    member$.next({ kind: 'member-leave', ...about(60_000), cause: intent });
    expect(told()).toEqual([]);
    // Who left and comes back soon is no flap.
    member$.next({ kind: 'member-join', ...about(60_001) });
    expect(told()[0]).toBe('count serf.member.join 1');
    member$.next({ kind: 'member-update', ...about(0), previous: [new Map()] });
    expect(told()).toEqual(['count serf.member.update 1']);
    member$.next({ kind: 'member-reap', ...about(0) });
    expect(told()).toEqual([]);
    feeding.unsubscribe();
    member$.next({ kind: 'member-join', ...about(0) });
    expect(told()).toEqual([]);
  });

  it('counts events and queries, in all and by name', async () => {
    const { told, event$, query$ } = fed();
    told();
    event$.next({ name: 'deploy' } as UserEvent); // The rest is not read.
    query$.next({ name: 'uptime' } as IncomingQuery); // The same.
    await new Promise((resolve) => process.nextTick(resolve));
    expect(told()).toEqual([
      'count serf.events 1',
      'count serf.events.deploy 1',
      'count serf.queries 1',
      'count serf.queries.uptime 1',
    ]);
  });

  it('counts each event of a batch once', async () => {
    const { told, event$ } = fed();
    for (const batch of [['a', 'b', 'a'], ['a']]) {
      told();
      for (const name of batch) event$.next({ name } as UserEvent);
      await new Promise((resolve) => process.nextTick(resolve));
      const expected = batch.flatMap((name) => [
        'count serf.events 1',
        `count serf.events.${name} 1`,
      ]);
      expect(told().toSorted()).toEqual(expected.toSorted());
    }
  });

  const instances = ['alive 1', 'suspect 0', 'dead 0', 'left 0'].map(
    (text) => `gauge memberlist.node.instances.${text}`,
  );

  it('has its counters polled, and reports their increase', async () => {
    const { told, close } = fed([
      { bytesSent: 100, healthScore: 1 },
      { bytesSent: 150, healthScore: 1 },
      { bytesSent: 40, healthScore: 0 },
      { bytesSent: 60, measures: { ...measures, streamBytesSent: 15, claimsDead: 2 } },
    ]);
    const queued = ['serf.queue.Intent', 'serf.queue.Event', 'serf.queue.Query']
      .concat('memberlist.queue.broadcasts')
      .map((name) => `sample ${name} 0`);
    told();
    await vi.advanceTimersByTimeAsync(feedTimes.pollMs);
    expect(told()).toEqual([
      ...instances,
      'count memberlist.udp.sent 100',
      'gauge memberlist.health.score 1',
      ...queued,
    ]);
    await vi.advanceTimersByTimeAsync(feedTimes.pollMs);
    expect(told()).toEqual([...instances, 'count memberlist.udp.sent 50']);
    await vi.advanceTimersByTimeAsync(feedTimes.pollMs);
    expect(told()).toEqual([
      ...instances,
      'count memberlist.udp.sent 40',
      'gauge memberlist.health.score 0',
    ]);
    await vi.advanceTimersByTimeAsync(feedTimes.pollMs);
    expect(told()).toEqual([
      ...instances,
      'count memberlist.udp.sent 5',
      'count memberlist.tcp.sent 15',
      'count memberlist.msg.dead 2',
    ]);
    close();
    await vi.advanceTimersByTimeAsync(feedTimes.pollMs);
    expect(told()).toEqual([]);
  });

  it('is polled less often when there is no metrics server', async () => {
    const { told } = fed([{ bytesSent: 100 }], false);
    told();
    await vi.advanceTimersByTimeAsync(feedTimes.restfulPollMs - 1);
    expect(told()).toEqual([]);
    await vi.advanceTimersByTimeAsync(1);
    expect(told()).toContain('count memberlist.udp.sent 100');
  });

  it('is still polled when the system does not report its memory use', async () => {
    using rss = vi.spyOn(process.memoryUsage, 'rss').mockImplementation(() => {
      throw new Error('EMFILE: too many open files');
    });
    const { told } = fed([{ bytesSent: 100 }]);
    await vi.advanceTimersByTimeAsync(feedTimes.pollMs);
    expect(rss).toHaveBeenCalled();
    expect(told()).toContain('count memberlist.udp.sent 100');
  });

  it('has its queues sampled each 30 s, as by Serf', async () => {
    const { told } = fed([{ eventQueue: 3 }]);
    await vi.advanceTimersByTimeAsync(29_999);
    const samples = () => told().filter((line) => line.startsWith('sample serf.queue.Event'));
    expect(samples()).toEqual(['sample serf.queue.Event 3']);
    await vi.advanceTimersByTimeAsync(feedTimes.pollMs + 1);
    expect(samples()).toEqual(['sample serf.queue.Event 0']);
  });

  it('reports each measurement once, and the size of states only where memberlist reports it', async () => {
    const probes = (count: number, ...latest: number[]) => ({
      ...measures,
      probeMs: { count, latest },
      stateBytesSent: { count, latest },
      stateBytesReceived: { count, latest },
    });
    const { told } = fed([
      { measures: probes(2, 5, 6) },
      { measures: probes(4, 5, 6, 7, 8), encrypted: true },
      { measures: probes(1, 9), encrypted: true },
    ]);
    const next = async (): Promise<readonly string[]> => {
      told();
      await vi.advanceTimersByTimeAsync(feedTimes.pollMs);
      return told().filter((line) => !line.includes('instances') && !line.includes('queue'));
    };
    const named = (name: string, ...values: number[]): readonly string[] =>
      values.map((value) => `sample memberlist.${name} ${value}`);
    expect(await next()).toEqual([...named('probeNode', 5, 6), 'gauge memberlist.size.local 6']);
    expect(await next()).toEqual([
      ...named('probeNode', 7, 8),
      ...named('size.remote', 5, 6, 7, 8),
      'gauge memberlist.size.local 8',
    ]);
    expect(await next()).toEqual([
      ...named('probeNode', 9),
      ...named('size.remote', 9),
      'gauge memberlist.size.local 9',
    ]);
  });
});
