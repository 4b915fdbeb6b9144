/** Under many RPC clients, most of which misbehave, memory stays bounded and gossip goes on. */
// @module-tag long

import { rpcLimits, serveRpc } from 'folkmoot/rpc';
import { Subject } from 'rxjs';
import { expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { UdpPinger } from '../../support/network/udp-pinger.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { embed } from '../../support/nodes/embedded.ts';
import { crowdedAgent, handshake, mebibyte, monitor, rounds, startSocket } from './crowd.ts';

it('a node answers probes and keeps its memory bounded under many RPC clients', async () => {
  await using resources = new Resources();
  const { agent, clients, rogues, crowd, grownBytes } = await crowdedAgent(resources);
  const pinged = resources.add(new UdpPinger({ name: 'crowded', port: agent.port }, 5));
  await crowd();
  expect((await pinged.report()).count).toBeGreaterThan(rounds);
  expect(agent.text).toContain('Dropping event to');
  await waitFor(() => rogues.refused > rounds, { describe: 'rogues are hung up on' });
  expect(grownBytes() / mebibyte).toBeLessThan(200);
  rogues.end();
  await waitFor(async () => (await clients[0]?.members())?.length === 1, {
    describe: 'clients that behave go on',
  });
});

it('the RPC port drops and counts the records that a stalled reader cannot take', async () => {
  await using resources = new Resources();
  const node = resources.add(await embed('told'));
  const lines = new Subject<string>();
  const server = resources.add(
    await serveRpc(node, { listen: { ip: '127.0.0.1', port: 0 }, monitor: () => lines }),
  );
  const socket = await startSocket(server.address.port, [handshake, monitor]);
  socket.pause();
  await waitFor(() => lines.observed, { describe: 'the monitor is there' });
  const line = 'x'.repeat(64 * 1024);
  await waitFor(
    () => {
      for (let count = 0; count < 100; count += 1) lines.next(line);
      return server.stats.recordsDropped > 0;
    },
    { describe: 'records are left out', everyMs: 1 },
  );
  expect(server.stats.heldBytes).toBeLessThan(rpcLimits.unsentBytesMax + mebibyte);
  socket.destroy();
  await waitFor(() => server.stats.heldBytes === 0, { describe: 'all is given back' });
});
