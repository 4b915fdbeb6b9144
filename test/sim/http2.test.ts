/** Simulated servers can call each other with HTTP/2. */

import { connect, createServer } from 'node:http2';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';

import { startCluster } from '../../src/testing/index.ts';

it('an answer of many HTTP/2 frames takes only the time of the simulated network', async () => {
  const body = 'x'.repeat(200_000);
  const cluster = await startCluster({ nodes: 2, waitForIo: true }, () => {
    createServer((_request, response) => response.end(body)).listen(80);
  });
  const began = cluster.now;
  const ask = () => text(connect('http://n2').request({ ':path': '/' }));
  expect(await cluster.call('n1', ask)).toBe(body);
  expect(cluster.now - began).toBeLessThan(20);
});
