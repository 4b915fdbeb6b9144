/** Sockets by name rely on private parts of `net.Socket`. Each one here must skip an instance that refuses it. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import tls from 'node:tls';
import { createNode } from 'folkmoot';
import { createSocket } from 'folkmoot/net';
import { createRegistry } from 'folkmoot/registry';

const [ca, cert, key] = ['ca', 'server', 'server-key'].map((name) => readFileSync(`${name}.pem`));
const node = await createNode({ name: 'caller', bind: '127.0.0.1:0', profile: 'local' });
const registry = await createRegistry(node);
const isTls = process.argv.includes('tls');

const echo = (socket) => socket.pipe(socket);
const server = (isTls ? tls : net).createServer({ cert, key, allowHalfOpen: true }, echo);
const refusing = net.createServer();
for (const [id, listener] of Object.entries({ server, refusing })) {
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  await registry.register({ service: 'echo', id, port: listener.address().port });
}
await once(refusing.close(), 'close');

// The instances take turns, so one of two sockets begins with the one that refuses.
for (const message of ['first', 'second']) {
  const socket = createSocket(registry, 'echo', { strategy: 'round-robin' }).connect();
  const stream = isTls ? tls.connect({ socket, ca, servername: 'localhost' }) : socket;
  assert.equal(await text(stream.end(message)), message);
}
server.close();
await node.shutdown();
console.log('whole');
