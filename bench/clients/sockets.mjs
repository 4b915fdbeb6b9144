/**
 * `node bench/clients/sockets.mjs`: bulk transfer through a socket by name and by address, in turns within one run. Prints the
 * median speed of each, and the median of the ratios of neighbouring turns. Needs `npm run build`.
 */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import net from 'node:net';
import tls from 'node:tls';

import { createNode } from 'folkmoot';
import { createSocket } from 'folkmoot/net';
import { createRegistry } from 'folkmoot/registry';

const [ip, turns] = ['127.0.0.1', 21];
const pem = (name) => readFileSync(new URL(`../../test/support/tls/${name}.pem`, import.meta.url));
const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];
const echo = (socket) => socket.pipe(socket);

/** Sends `count` chunks to an echo server, and reads them back. Returns MB per second of CPU time. */
async function speedOf(socket, chunk, count) {
  const before = process.cpuUsage();
  const ended = once(socket.resume(), 'end');
  for (let sent = 0; sent < count; sent += 1) if (!socket.write(chunk)) await once(socket, 'drain');
  socket.end();
  await ended;
  const { user, system } = process.cpuUsage(before);
  return socket.bytesRead / (user + system);
}

const node = await createNode({ bind: `${ip}:0`, logger: false });
const registry = await createRegistry(node);
const rows = [];
for (const isTls of [false, true]) {
  const secure = { cert: pem('server'), key: pem('server-key') };
  const server = isTls ? tls.createServer(secure, echo) : net.createServer(echo);
  await once(server.listen(0, ip), 'listening');
  const { port } = server.address();
  const registration = await registry.register('echo', { address: ip, port });
  const layer = (socket) => (isTls ? tls.connect({ socket, ca: pem('ca') }) : socket);
  const opens = [() => net.connect(port, ip), () => createSocket(registry, 'echo').connect()];
  for (const [bytes, count] of [
    [65_536, 1_000],
    [1_024, 10_000],
  ]) {
    const speeds = [[], []];
    for (let turn = 0; turn < turns; turn += 1) {
      for (const which of turn % 2 === 0 ? [0, 1] : [1, 0]) {
        speeds[which].push(await speedOf(layer(opens[which]()), Buffer.alloc(bytes), count));
      }
    }
    const [byAddress, byName] = speeds.map((each) => Math.round(median(each)));
    const ratio = median(speeds[1].map((speed, turn) => speed / speeds[0][turn])).toFixed(2);
    rows.push({
      TLS: isTls,
      'bytes per write': bytes,
      'MB/s by address': byAddress,
      'by name': byName,
      ratio,
    });
  }
  server.close();
  await registration.deregister();
}
console.table(rows);
await node.shutdown();
