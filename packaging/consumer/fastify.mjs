/** Registers a server of the installed Fastify as a service, and checks that closing it deregisters the service. */

import assert from 'node:assert/strict';
import Fastify from 'fastify';
import { createNode } from 'folkmoot';
import folkmoot from 'folkmoot/fastify';
import { createRegistry } from 'folkmoot/registry';

const node = await createNode({ name: 'web', bind: '127.0.0.1:0', profile: 'local' });
const registry = await createRegistry(node);
const server = Fastify();
await server.register(folkmoot, { registry, service: 'web' });
await server.listen({ host: '127.0.0.1', port: 0 });
await registry.waitFor('web');
assert.equal(registry.resolve('web')[0].port, server.addresses()[0].port);
await server.close();
assert.deepEqual(registry.resolve('web'), []);
await node.shutdown();
console.log('whole');
