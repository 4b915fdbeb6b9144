/** What a program with OpenTelemetry learns about its node. */

import { SpanKind, SpanStatusCode } from '@opentelemetry/api';
import {
  AggregationTemporality,
  InMemoryMetricExporter,
  MeterProvider,
  PeriodicExportingMetricReader,
} from '@opentelemetry/sdk-metrics';
import { createNode, formatAddress } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { exportMetrics, exportSpans } from 'folkmoot/opentelemetry';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { KeptSpans } from '../../support/results/kept-spans.ts';
import { waitFor } from '../../support/results/wait-for.ts';

let a: FolkmootNode;
let b: FolkmootNode;

beforeAll(async () => {
  [a, b] = (await Promise.all(
    ['a', 'b'].map((name) => createNode({ name, bind: '127.0.0.1:0', profile: 'local' })),
  )) as [FolkmootNode, FolkmootNode];
});
afterAll(() => Promise.all([a.shutdown(), b.shutdown()]));

it('the instrumentation creates spans for joins, events, queries and their handlers', async () => {
  using kept = new KeptSpans();
  using _exporting = exportSpans(kept.tracer);
  await expect(a.join(['127.0.0.1:1'])).rejects.toThrow('127.0.0.1:1');
  await a.join([formatAddress(b.address)]);
  await a.emit('deploy');
  let within: string | undefined;
  using _answering = b.answer('load', () => {
    within = KeptSpans.active;
    return '1';
  });
  await a.query('load').summary;
  await waitFor(() => kept.named('folkmoot answer load'));
  expect(within).toBe(kept.named('folkmoot answer load')?.spanContext().spanId);
  const joins = kept.spans.filter(({ name }) => name === 'folkmoot join');
  expect(joins.map(({ status }) => status.code)).toEqual([
    SpanStatusCode.ERROR,
    SpanStatusCode.UNSET,
  ]);
  expect(kept.named('folkmoot event deploy')?.kind).toBe(SpanKind.PRODUCER);
  expect(kept.named('folkmoot query load')?.kind).toBe(SpanKind.CLIENT);
});

it('a node that was created in a request answers each query in a trace of its own', async () => {
  using kept = new KeptSpans();
  await using node = await kept.tracer.startActiveSpan('request', () =>
    createNode({ name: 'lazy', bind: '127.0.0.1:0', profile: 'local' }),
  );
  using _exporting = exportSpans(kept.tracer);
  using _answering = node.answer('load', () => '1');
  await node.query('load').summary;
  const span = await waitFor(() => kept.named('folkmoot answer load'));
  expect(span.parentSpanContext).toBeUndefined();
});

it.each(['worker', 'inline'] as const)(
  'the followers and listeners of a node run outside the trace that has started them (%s)',
  async (runtime) => {
    using kept = new KeptSpans();
    using _exporting = exportSpans(kept.tracer);
    const options = { bind: '127.0.0.1:0', profile: 'local', runtime } as const;
    const active = new Map<string, string | undefined>();
    await using peer = await createNode({ name: 'peer', ...options });
    await kept.tracer.startActiveSpan('request', async () => {
      await using node = await createNode({ name: 'lazy', ...options });
      await node.join([formatAddress(peer.address)]);
      node.follow({ join: () => void active.set('follower', KeptSpans.active), leave() {} });
      node.event$.subscribe(() => active.set('listener', KeptSpans.active));
      await peer.emit('deploy');
      await waitFor(() => active.size === 2);
    });
    expect(Object.fromEntries(active)).toStrictEqual({ follower: undefined, listener: undefined });
  },
);

it('a meter reads the metrics until it is stopped', async () => {
  const exporter = new InMemoryMetricExporter(AggregationTemporality.CUMULATIVE);
  const reader = new PeriodicExportingMetricReader({ exporter, exportIntervalMillis: 3_600_000 });
  const provider = new MeterProvider({ readers: [reader] });
  const collected = async () => {
    exporter.reset();
    await reader.forceFlush();
    const all = exporter.getMetrics().flatMap(({ scopeMetrics }) => scopeMetrics);
    return new Map(
      all.flatMap(({ metrics }) => metrics.map((one) => [one.descriptor.name, one] as const)),
    );
  };
  try {
    const stop = exportMetrics(a, provider.getMeter('test'));
    const metrics = await collected();
    const status = { 'folkmoot.node': 'a', status: 'alive' };
    const alive = metrics
      .get('folkmoot.members')
      ?.dataPoints.find(({ attributes }) => attributes['status'] === 'alive');
    expect(alive).toMatchObject({ attributes: status, value: a.members.size });
    expect(metrics.get('folkmoot.received')?.descriptor.unit).toBe('By');
    expect(metrics.get('folkmoot.probe_duration.sum')?.descriptor.unit).toBe('s');
    using read = vi.spyOn(a, 'stats');
    await collected();
    expect(read).toHaveBeenCalledOnce();
    stop();
    await collected();
    expect(read).toHaveBeenCalledOnce();
  } finally {
    await provider.shutdown();
  }
});
