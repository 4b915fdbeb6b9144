/** Checks that Folkmoot's types fit those of undici, grpc-js, Fastify, OpenTelemetry and fast-check. */

import { credentials } from '@grpc/grpc-js';
import { metrics } from '@opentelemetry/api';
import * as fc from 'fast-check';
import { fastify } from 'fastify';
import type { FolkmootNode } from 'folkmoot';
import folkmoot from 'folkmoot/fastify';
import { folkmootResolver, registerResolver } from 'folkmoot/grpc';
import { exportMetrics, exportSpans } from 'folkmoot/opentelemetry';
import type { Registry } from 'folkmoot/registry';
import { startCluster } from 'folkmoot/testing';
import { schedules } from 'folkmoot/testing/fast-check';
import { registryDispatcher, registryInterceptor } from 'folkmoot/undici';
import { Agent, fetch } from 'undici';

export async function call(registry: Registry): Promise<number> {
  const dispatcher = registryDispatcher(registry);
  const { status } = await fetch('http://web.service.folkmoot/', { dispatcher });
  await dispatcher.close();
  await new Agent().compose(registryInterceptor(registry)).close();
  return status;
}

export async function serve(registry: Registry): Promise<void> {
  const server = fastify();
  await server.register(folkmoot, { registry, service: 'web', health: () => true });
  await server.listen({ host: '127.0.0.1', port: 0 });
  await server.folkmoot.get('web')?.registered;
  // @ts-expect-error A service has a name.
  await server.register(folkmoot, { registry });
}

export function resolve(registry: Registry): unknown[] {
  registerResolver(registry);
  return [folkmootResolver(registry), credentials.createInsecure()];
}

export function observe(node: FolkmootNode): void {
  exportSpans();
  exportMetrics(node, metrics.getMeter('mine'))();
}

export const property = fc.asyncProperty(schedules({ nodes: 5 }), async (schedule) => {
  const cluster = await startCluster(schedule, (node) => node.members.size);
  await cluster.play(schedule);
});
