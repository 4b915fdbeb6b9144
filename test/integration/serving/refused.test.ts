/** Fastify on its default host, beside a node that other machines reach. */

import Fastify from 'fastify';
import { expect, it, onTestFinished, vi } from 'vitest';

import { createNode } from '../../../src/index.ts';
import { silentLogger } from '../../../src/node/logger.ts';
import folkmoot from '../../../src/plugins/fastify/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';

it("a refused Fastify server fails its health route, and the node's log says why", async () => {
  const error = vi.fn<(fields: object, text: string) => void>();
  await using node = await createNode({
    bind: '127.0.0.1:0',
    advertise: '192.0.2.7',
    runtime: 'inline',
    logger: { ...silentLogger, error },
  });
  const registry = await createRegistry(node);
  const server = Fastify();
  onTestFinished(() => server.close());
  await server.register(folkmoot, { registry, service: 'shop' }).listen({ port: 0 });
  await expect(server.folkmoot.get('shop')?.registered).rejects.toThrow('listens only on');
  expect((await server.inject('/health')).statusCode).toBe(503);
  expect(error.mock.calls).toEqual([
    [{ service: 'shop' }, expect.stringContaining('Listen on all addresses')],
  ]);
});
