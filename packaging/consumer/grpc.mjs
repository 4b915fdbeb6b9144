/** Calls a service by its name with the installed grpc-js. */

import assert from 'node:assert/strict';
import { promisify } from 'node:util';
import grpc from '@grpc/grpc-js';
import { createNode } from 'folkmoot';
import { registerResolver } from 'folkmoot/grpc';
import { createRegistry } from 'folkmoot/registry';

const node = await createNode({ name: 'caller', bind: '127.0.0.1:0', profile: 'local' });
const registry = await createRegistry(node);
registerResolver(registry);

const same = (bytes) => bytes;
const server = new grpc.Server();
server.register(
  '/echo.Echo/Say',
  (call, answer) => answer(null, call.request),
  same,
  same,
  'unary',
);
const bind = promisify(server.bindAsync.bind(server));
await bind('127.0.0.1:0', grpc.ServerCredentials.createInsecure());
// `serve` reads the port, and the names for the health service, from private fields.
await registry.serve('echo', server);
await registry.waitFor('echo');

const options = { 'grpc.enable_http_proxy': 0 };
const client = new grpc.Client('folkmoot:///echo', grpc.credentials.createInsecure(), options);
const call = promisify(client.makeUnaryRequest.bind(client));
assert.equal(String(await call('/echo.Echo/Say', same, same, Buffer.from('hello'))), 'hello');
const health = await call(
  '/grpc.health.v1.Health/Check',
  same,
  same,
  Buffer.from('\n\x09echo.Echo'),
);
assert.deepEqual([...health], [0x08, 1], 'the status is SERVING');
client.close();
server.forceShutdown();
await node.shutdown();
console.log('whole');
