/** Metrics to servers of statsd and statsite. */
// @module-tag long

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { expect, it } from 'vitest';

import { openMetrics } from '../../../src/agent/metrics/open-metrics.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { KeptLog } from '../../support/agents/handler-events.ts';

const none = { statsiteAddr: undefined, statsdAddr: undefined, hostName: 'web1', now: Date.now };

async function statsd(port = 0) {
  const packets: string[] = [];
  const socket = createSocket('udp4').bind(port, '127.0.0.1');
  socket.on('message', (packet) => packets.push(packet.toString()));
  await once(socket, 'listening');
  return { packets, port: socket.address().port, close: () => socket.close() };
}

it('statsd gets Serf’s lines, several in a packet of at most 1,400 bytes', async () => {
  const server = await statsd();
  const { logger } = new KeptLog();
  const metrics = await openMetrics({ ...none, statsdAddr: `127.0.0.1:${server.port}`, logger });
  metrics.count('agent.ipc.accept', 1, 2);
  metrics.gauge('memberlist.health.score', 2);
  metrics.sample('agent.invoke.handle me', 12.5);
  await waitFor(() => server.packets.length, { describe: 'a packet', everyMs: 10 });
  expect(server.packets).toEqual([
    'serf-agent.agent.ipc.accept:1.000000|c\n'.repeat(2) +
      'serf-agent.web1.memberlist.health.score:2.000000|g\n' +
      'serf-agent.agent.invoke.handle_me:12.500000|ms\n',
  ]);
  for (let count = 0; count < 200; count += 1) metrics.count(`serf.events.e${count}`);
  await metrics.close();
  const lines = (): readonly string[] => server.packets.slice(1).join('').split('\n').slice(0, -1);
  await waitFor(() => lines().length === 200, { describe: 'all lines', everyMs: 10 });
  expect(Math.max(...server.packets.map(({ length }) => length))).toBeLessThanOrEqual(1400);
  server.close();
});

it('statsd may start later: until then one line in the log says that it is not there', async () => {
  const { port, close } = await statsd();
  close();
  const log = new KeptLog();
  const metrics = await openMetrics({
    ...none,
    statsdAddr: `127.0.0.1:${port}`,
    logger: log.logger,
  });
  metrics.count('lost');
  await waitFor(
    () => {
      metrics.count('lost');
      return log.lines.length;
    },
    { describe: 'a complaint', everyMs: 20 },
  );
  expect(log.lines).toEqual([expect.stringMatching(/^error Error connecting to statsd! Err: /)]);
  const server = await statsd(port);
  await waitFor(
    () => {
      metrics.count('found');
      return server.packets.length;
    },
    { describe: 'a packet', everyMs: 50 },
  );
  expect(server.packets[0]).toMatch(/^serf-agent\.found:/);
  expect(log.lines).toHaveLength(1);
  await metrics.close();
  server.close();
});

it('statsite gets the same lines as a stream, and again after its restart', async () => {
  let text = '';
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.setEncoding('utf8').on('data', (piece: string) => (text += piece));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const log = new KeptLog();
  const metrics = await openMetrics({
    ...none,
    statsiteAddr: `127.0.0.1:${port}`,
    logger: log.logger,
  });
  metrics.count('serf.events');
  metrics.gauge('serf.x', 1);
  const expected = 'serf-agent.serf.events:1.000000|c\nserf-agent.web1.serf.x:1.000000|g\n';
  await waitFor(() => text === expected, { describe: 'both lines', everyMs: 10 });
  sockets[0]?.destroy();
  await waitFor(() => log.lines.length, { describe: 'a complaint', everyMs: 10 });
  await waitFor(
    () => {
      metrics.count('again');
      return text.includes('serf-agent.again:1.000000|c\n');
    },
    { describe: 'a line after the restart', everyMs: 50 },
  );
  metrics.count('last');
  await metrics.close();
  await waitFor(() => text.endsWith('serf-agent.last:1.000000|c\n'), {
    describe: 'the last line',
    everyMs: 10,
  });
  server.close();
});

it('metrics servers that are down or do not read delay nothing', async () => {
  const sockets: Socket[] = [];
  const server = createServer((socket) => sockets.push(socket.pause()));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const metrics = await openMetrics({
    ...none,
    statsiteAddr: `127.0.0.1:${port}`,
    statsdAddr: '127.0.0.1:9',
    logger: new KeptLog().logger,
  });
  for (let count = 0; count < 100_000; count += 1) metrics.count('x'.repeat(100));
  await expect(metrics.close()).resolves.toBeUndefined();
  for (const socket of sockets) socket.destroy();
  server.close();
});
