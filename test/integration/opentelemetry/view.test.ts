/** The view of docs/operations/METRICS.md, in the real SDK. */

import { once } from 'node:events';
import { createRequire } from 'node:module';
import { createServer } from 'node:net';
import { pathToFileURL } from 'node:url';

import { MeterProvider, MetricReader } from '@opentelemetry/sdk-metrics';
import type { ViewOptions } from '@opentelemetry/sdk-metrics';
import { createNode } from 'folkmoot';
import { createSocket } from 'folkmoot/net';
import { exportMetrics } from 'folkmoot/opentelemetry';
import { createRegistry } from 'folkmoot/registry';
import { expect, it } from 'vitest';

import { blockWith } from '../../support/results/page-lines.ts';
import { freePort } from '../../support/machine/ports.ts';
import { listening } from '../checks/listening.ts';

class Reader extends MetricReader {
  protected override onForceFlush = (): Promise<void> => Promise.resolve();
  protected override onShutdown = (): Promise<void> => Promise.resolve();

  async avoidedSeries(): Promise<readonly object[]> {
    const { resourceMetrics } = await this.collect();
    return resourceMetrics.scopeMetrics
      .flatMap(({ metrics }) => metrics)
      .filter(({ descriptor }) => descriptor.name === 'folkmoot.client_avoided')
      .flatMap(({ dataPoints }) => dataPoints.map(({ attributes }) => attributes));
  }
}

async function viewOfManual(): Promise<ViewOptions> {
  const block = blockWith('operations/METRICS.md', 'folkmoot.client_avoided');
  const sdk = '@opentelemetry/sdk-metrics';
  const code = block.replace(sdk, pathToFileURL(createRequire(import.meta.url).resolve(sdk)).href);
  const url = `data:text/javascript,${encodeURIComponent(code)}`;
  return ((await import(url)) as { view: ViewOptions }).view;
}

it("with the manual's view, pods that clients have avoided share one series", async () => {
  await using node = await createNode({ name: 'a', bind: '127.0.0.1:0', logger: false });
  const registry = await createRegistry(node);
  const [plain, viewed] = [new Reader(), new Reader()];
  const views = [await viewOfManual()];
  exportMetrics(node, new MeterProvider({ readers: [plain] }).getMeter('test'));
  exportMetrics(node, new MeterProvider({ readers: [viewed], views }).getMeter('test'));
  await using healthy = await listening(createServer());
  await registry.register('web', { port: healthy.port });
  for (const id of ['pod-1', 'pod-2', 'pod-3']) {
    const refusing = await registry.register('web', { id, port: await freePort('127.0.0.1') });
    for (let count = 0; count < 8; count += 1) {
      const socket = createSocket(registry, 'web').connect();
      await once(socket, 'connect');
      socket.destroy();
    }
    await Promise.all([plain.collect(), viewed.collect()]);
    await refusing.deregister();
  }
  expect(await plain.avoidedSeries()).toHaveLength(3);
  expect(await viewed.avoidedSeries()).toEqual([
    { 'folkmoot.node': 'a', service: 'web', reason: 'refusing' },
  ]);
});
