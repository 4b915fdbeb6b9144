/** A version of Node.js or grpc-js that lacks a private part gets a message that names the part. */

import { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { Server } from '@grpc/grpc-js';
import { createNode } from 'folkmoot';
import { createSocket } from 'folkmoot/net';
import { createRegistry } from 'folkmoot/registry';
import { expect, it, onTestFinished, vi } from 'vitest';

async function openRegistry() {
  const node = await createNode({ bind: '127.0.0.1:0', runtime: 'inline', logger: false });
  onTestFinished(() => node.shutdown());
  return createRegistry(node);
}

// Node.js does not let a test remove `_handle`.
it.each(['_parent', '_undestroy'])('a socket by name names a missing %s', async (name) => {
  const registry = await openRegistry();
  const hiding = new Proxy(Duplex.prototype, {
    has: (target, key) => key !== name && key in target,
    set: (target, key, value, socket) => key === name || Reflect.set(target, key, value, socket),
  });
  Object.setPrototypeOf(Socket.prototype, hiding);
  try {
    expect(() => createSocket(registry, 'db')).toThrow(
      `needs the private member ${name} of net.Socket`,
    );
  } finally {
    Object.setPrototypeOf(Socket.prototype, Duplex.prototype);
  }
});

it('serve says why it needs the port of a gRPC server', async () => {
  const server = Object.assign(new Server(), { http2Servers: [] }) as Server;
  await expect((await openRegistry()).serve('prices', server)).rejects.toThrow(
    'lacks a private field that Folkmoot reads (http2Servers). Give the port',
  );
});

it('serve warns only about a gRPC server whose handlers it cannot read', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  const registry = await openRegistry();
  await registry.serve('whole', new Server());
  expect(warn).not.toHaveBeenCalled();
  const server = Object.assign(new Server(), { handlers: undefined }) as Server;
  await registry.serve('prices', server, { healthPath: false });
  expect(warn.mock.calls).toEqual([[expect.stringContaining('(handlers)'), 'FolkmootWarning']]);
});
