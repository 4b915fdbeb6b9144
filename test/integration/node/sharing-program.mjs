/** One of several processes of a program that share a node. With `workers`, it forks them. SIGUSR2 blocks it. */

import cluster from 'node:cluster';

import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

const { options, seed, workers = 0 } = JSON.parse(process.argv[2]);

if (cluster.isPrimary && workers > 0) {
  for (let count = 0; count < workers; count += 1) cluster.fork();
} else {
  process.on('worker', () => console.log('starts a thread'));
  const node = await createNode(options);
  const registry = await createRegistry(node);
  await node.join([seed]);
  process.once('SIGTERM', async () => {
    await node[Symbol.asyncDispose]();
    process.disconnect();
  });
  process.once('SIGUSR2', () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0));
  registry.watch('web').subscribe(({ instances }) => console.log(`sees ${instances.length}`));
  const checks = [{ eventLoop: { warningMs: 1_000, criticalMs: 60_000 }, intervalMs: 200 }];
  await registry.register('web', { port: 80, meta: { pid: String(process.pid) }, checks });
}
