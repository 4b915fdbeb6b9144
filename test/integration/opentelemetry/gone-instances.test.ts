/** The SDK never forgets a series, so instances must get none. */

import { once } from 'node:events';
import { createServer } from 'node:net';

import { MeterProvider, MetricReader } from '@opentelemetry/sdk-metrics';
import { createNode } from 'folkmoot';
import { createSocket } from 'folkmoot/net';
import { exportMetrics } from 'folkmoot/opentelemetry';
import { createRegistry } from 'folkmoot/registry';
import { expect, it } from 'vitest';

import { freePort } from '../../support/machine/ports.ts';
import { listening } from '../../support/network/listening.ts';

class Reader extends MetricReader {
  protected override onForceFlush = (): Promise<void> => Promise.resolve();
  protected override onShutdown = (): Promise<void> => Promise.resolve();

  async avoidedSeries() {
    const { resourceMetrics } = await this.collect();
    return resourceMetrics.scopeMetrics
      .flatMap(({ metrics }) => metrics)
      .filter(({ descriptor }) => descriptor.name === 'folkmoot.client_avoided')
      .flatMap(({ dataPoints }) =>
        dataPoints.map(({ attributes, value }) => ({ attributes, value: Number(value) })),
      );
  }
}

it('pods that clients have avoided share one series, which keeps growing', async () => {
  await using node = await createNode({ name: 'a', bind: '127.0.0.1:0', logger: false });
  const registry = await createRegistry(node);
  const reader = new Reader();
  exportMetrics(node, new MeterProvider({ readers: [reader] }).getMeter('test'));
  await using healthy = await listening(createServer());
  await registry.register('web', { port: healthy.port });
  let before = 0;
  for (const id of ['pod-1', 'pod-2', 'pod-3']) {
    const refusing = await registry.register('web', { id, port: await freePort('127.0.0.1') });
    for (let count = 0; count < 8; count += 1) {
      const socket = createSocket(registry, 'web').connect();
      await once(socket, 'connect');
      socket.destroy();
    }
    await refusing.deregister();
    const series = await reader.avoidedSeries();
    expect(series.map(({ attributes }) => attributes)).toEqual([
      { 'folkmoot.node': 'a', service: 'web', reason: 'refusing' },
    ]);
    expect(series[0]?.value).toBeGreaterThan(before);
    before = series[0]?.value ?? 0;
  }
});
