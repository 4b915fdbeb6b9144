/** Another process takes the port in the moment in which a node's thread has died and not come back yet. */
// @module-tag long

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';

import { expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { startHostedNode } from '../../support/nodes/folkmoot-host.ts';
import type { HostedNode } from '../../support/nodes/folkmoot-host.ts';
import { aliveView, allSee, allSeeStatus } from '../../support/agents/view.ts';
import { waitFor } from '../../support/results/wait-for.ts';

it('a node whose port was stolen for a moment comes back, and nobody saw it fail', async () => {
  await using resources = new Resources();
  const { watcher, subject } = await startPair(resources);
  const thief = await steal(subject);
  await waitFor(async () => JSON.stringify(await subject.log()).includes('EADDRINUSE'), {
    describe: 'it has found its port taken',
    everyMs: 10,
  });
  thief.close();
  await waitFor(async () => (await subject.state()) === 'alive', { describe: 'it is back' });
  await subject.setTags({ port: 'mine again' });
  await allSee([watcher, subject], aliveView([watcher, subject]));
  expect(await watcher.events()).not.toContainEqual('member-failed subject');
});

it('a node whose port is not given back says so, and which port it was', async () => {
  await using resources = new Resources();
  const { watcher, subject } = await startPair(resources);
  const thief = await steal(subject);
  const reason = await subject.closed();
  expect(reason).toMatchObject({ kind: 'failed', error: { code: 'ERR_WORKER' } });
  expect(JSON.stringify(reason)).toContain(subject.address);
  await allSeeStatus([watcher], 'subject', 'failed');
  thief.close();
});

async function startPair(
  resources: Resources,
): Promise<{ watcher: HostedNode; subject: HostedNode }> {
  const profile = 'lan';
  const watcher = resources.add(await startHostedNode({ name: 'watcher', profile }));
  const subject = resources.add(await startHostedNode({ name: 'subject', profile }));
  await subject.join(watcher.address);
  await allSee([watcher, subject], aliveView([watcher, subject]));
  return { watcher, subject };
}

/** Kills the node's thread, and takes its port as soon as that is free. */
async function steal(node: HostedNode): Promise<Thief> {
  const killed = node.host.killWorkers('exit');
  const thief = await waitFor(() => bound(node.port), {
    describe: 'the port is free for a moment',
    everyMs: 1,
  });
  await killed;
  return thief;
}

interface Thief {
  close(): void;
}

/**
 * Takes a port for UDP and TCP; `undefined` if it is not free. With TCP refused there, the others would soon take the
 * node's process for dead.
 */
async function bound(port: number): Promise<Thief | undefined> {
  const udp = createSocket('udp4');
  const tcp = createServer((connection) => connection.destroy());
  const close = (): void => {
    udp.close();
    tcp.close();
  };
  try {
    const address = '127.0.0.1';
    udp.bind({ port, address, exclusive: true });
    await once(udp, 'listening');
    tcp.listen({ port, host: address, exclusive: true });
    await once(tcp, 'listening');
    return { close };
  } catch {
    close();
    return undefined;
  }
}
