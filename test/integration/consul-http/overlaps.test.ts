/** A client of the Consul port sends requests without waiting for the earlier answers. */

import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

import { createNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { createRegistry } from 'folkmoot/registry';
import { expect, it } from 'vitest';

function put(path: string, body: string, connection: string): string {
  const headers = `Host: 127.0.0.1\r\nConnection: ${connection}\r\nContent-Length: ${body.length}`;
  return `PUT /v1/agent/service/${path} HTTP/1.1\r\n${headers}\r\n\r\n${body}`;
}

it('accepts a registration while the removal of that id is under way', async () => {
  await using node = await createNode({ name: 'n1', bind: '127.0.0.1:0' });
  const registry = await createRegistry(node);
  const { address } = await serveConsulHttp(node, { listen: '127.0.0.1:0' });
  await registry.register('web', { port: 1 });
  const socket = connect(address.port, address.ip);
  // One write makes both requests arrive together, and in this order.
  socket.write(
    put('deregister/web', '', 'keep-alive') + put('register', '{"Name":"web","Port":2}', 'close'),
  );
  expect((await text(socket)).match(/(?<=HTTP\/1\.1 )\d+/g)).toEqual(['200', '200']);
  expect(registry.resolve('web')).toMatchObject([{ port: 2 }]);
});
