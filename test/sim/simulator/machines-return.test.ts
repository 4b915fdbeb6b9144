/** Simulated servers that lose power, keep a snapshot, or return at another address. */

import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { describe, expect, it } from 'vitest';

import { startCluster } from '../../../src/testing/index.ts';

describe('a simulated server', () => {
  it.each([
    { snapshot: 'state', members: 3 },
    { snapshot: undefined, members: 1 },
  ])('lists $members members after a restart with the snapshot $snapshot', async (expected) => {
    const options = { nodes: 3, join: false, node: { snapshot: expected.snapshot } };
    const cluster = await startCluster(options, async (node, { restarts }) => {
      if (restarts === 0 && node.name !== 'n1') await node.join(['n1']);
    });
    await cluster.run(5_000);
    for (const name of cluster.names) cluster.crash(name, { host: true });
    for (const name of cluster.names) cluster.restart(name);
    await cluster.run(2_000);
    expect(cluster.node('n2').members.size).toBe(expected.members);
  });

  it('is found by its name at a new address, and leaves its old address to another', async () => {
    const cluster = await startCluster({ nodes: 3 }, () => null);
    expect(() => cluster.add('n4', { ip: '10.0.0.2' })).toThrow(/stop n2 first/);
    expect(() => cluster.add('n4', { ip: 'n2' })).toThrow(/Give an IP address/);
    expect(() => cluster.crash('n2', { hots: true } as object)).toThrow(/Did you mean 'host'/);
    await cluster.stop('n2');
    cluster.add('n4', { ip: '10.0.0.2' });
    expect(() => cluster.restart('n2')).toThrow(/stop n4 first/);
    cluster.restart('n2', { ip: '10.9.0.1' });
    await cluster.settle();
    const { joined } = await cluster.call('n1', (_app, node) => node.join(['n2', 'n4']));
    expect(joined.map(({ ip }) => ip).toSorted()).toEqual(['10.0.0.2', '10.9.0.1']);
  });

  it.each([
    { what: 'a crash', host: false, ip: undefined, outcome: 'ECONNREFUSED' },
    { what: 'a loss of power', host: true, ip: undefined, outcome: 'ETIMEDOUT' },
    { what: 'a move', host: false, ip: '10.9.0.1', outcome: 'ETIMEDOUT' },
  ])('ends a connection to its address with $outcome after $what', async (fault) => {
    const cluster = await startCluster({ nodes: 2 }, () => void createServer().listen(80));
    cluster.crash('n2', { host: fault.host });
    if (fault.ip !== undefined) cluster.restart('n2', { ip: fault.ip });
    const dial = () => once(connect(80, '10.0.0.2'), 'connect');
    await expect(cluster.call('n1', dial, { withinMs: 200_000 })).rejects.toThrow(fault.outcome);
  });
});
