/** A property test plays thousands of clusters in one process, so none may stay in memory. */

import { once } from 'node:events';
import { createServer, get } from 'node:http';
import http2 from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

/** Node.js itself keeps the first and the last of them for a while, with what it loads and with the `Date` header. */
async function expectFreed(play: () => Promise<object>): Promise<void> {
  const played: WeakRef<object>[] = [];
  for (let run = 0; run < 6; run += 1) played.push(new WeakRef(await play()));
  const kept = async (): Promise<number> => {
    await sleep(0);
    collect();
    return played.filter((cluster) => cluster.deref() !== undefined).length;
  };
  await expect.poll(kept, { timeout: 10_000 }).toBeLessThanOrEqual(2);
}

it('the simulator frees servers that have an event-loop check', () =>
  expectFreed(() =>
    startCluster({ nodes: 1 }, async (node) => {
      const registry = await createRegistry(node);
      await registry.register({ service: 'web', port: 80, checks: [{ eventLoop: true }] });
    }),
  ));

it('the simulator frees a closed cluster, also if a server has crashed with open HTTP connections', () =>
  expectFreed(async () => {
    using cluster = await startCluster({ nodes: 2 }, (node) => {
      createServer(() => undefined).listen(80);
      const other = node.name === 'n1' ? 'n2' : 'n1';
      setTimeout(() => get(`http://${other}/`).on('error', () => undefined), 100);
    });
    await cluster.run(1_000);
    cluster.crash('n1');
    await cluster.run(1_000);
    return cluster;
  }));

it('the simulator frees a cluster whose start has failed', () =>
  expectFreed(async () => {
    const server = createServer(() => undefined);
    const start = startCluster({ nodes: 1 }, () => {
      server.listen(80);
      get('http://n1/').on('error', () => undefined);
      return sleep(100).then(() => Promise.reject(new Error('a bug')));
    });
    // Vitest would keep the error, and its stack holds the cluster.
    expect(await start.then(String, String)).toContain('a bug');
    return server;
  }));

it('the simulator frees a closed cluster that has an open HTTP/2 stream', () =>
  expectFreed(async () => {
    using cluster = await startCluster({ nodes: 2, waitForIo: true }, () => {
      http2.createServer((_request, response) => response.write('more follows')).listen(80);
    });
    await cluster.call('n1', () => once(http2.connect('http://n2').request(), 'data'));
    return cluster;
  }));
