/** A worker of `node:cluster` serves a server, is disconnected, and prints the steps of its stop. */

import cluster from 'node:cluster';
import { once } from 'node:events';

if (cluster.isPrimary) {
  const worker = cluster.fork().on('message', () => worker.disconnect());
} else {
  const { createNode } = await import('folkmoot');
  const { createRegistry } = await import('folkmoot/registry');
  const { Server, ServerCredentials } = await import(process.argv[2]);
  const node = await createNode({ bind: '127.0.0.1:0', runtime: 'inline', logger: false });
  const registry = await createRegistry(node);
  const server = new Server();
  if (ServerCredentials === undefined) server.listen(0, '127.0.0.1');
  else server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), () => undefined);
  const handOver = () => console.log(served.registration.instance.mode);
  const served = await registry.serve('web', server, { handOver });
  await served.registered;
  process.send('ready');
  await once(process, 'disconnect');
  console.log(`${registry.registrations.size} registered`);
  await node.stop();
}
