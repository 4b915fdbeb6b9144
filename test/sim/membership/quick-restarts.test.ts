/** What coalesced events, and so an agent's handlers, tell of a member that changes within a second. */

import { describe, expect, it } from 'vitest';

import { coalesceMembers } from '../../../src/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

/** Starts `a` and `c`, and then `b`. `told` has what `a` hears of `b`. */
async function start({ opensRegistryLate = false, laterRole = '' } = {}) {
  const tags = { role: 'app' };
  const told: string[] = [];
  const cluster = await startCluster(
    { nodes: ['a', 'c'], node: (name) => (name === 'b' ? { tags, seeds: ['a'] } : {}) },
    async (node) => {
      if (node.name === 'b' && laterRole !== '') {
        await node.ready();
        await node.setTags({ role: laterRole });
      }
      if (node.name === 'b' && opensRegistryLate) {
        await node.ready();
        await createRegistry(node);
      }
      if (node.name !== 'a') return;
      node.member$.pipe(coalesceMembers()).subscribe(({ kind, members }) => {
        const b = members.find(({ name }) => name === 'b');
        if (b !== undefined) told.push(`${kind} ${b.ip} ${b.tags.get('role')}`);
      });
    },
  );
  cluster.add('b', { ip: '10.0.0.9' });
  await cluster.run(10_000);
  return { cluster, tags, told };
}

const joined = 'member-join 10.0.0.9 app';

describe('a handler', () => {
  it('gets an update if a member restarts within a second with another role', async () => {
    const { cluster, tags, told } = await start();
    cluster.crash('b');
    await cluster.run(500);
    expect(cluster.node('a').members.get('b')?.status).toBe('failed');
    tags.role = 'worker';
    cluster.restart('b');
    await cluster.run(10_000);
    expect(told).toEqual([joined, 'member-update 10.0.0.9 worker']);
  });

  it.each([
    ['a kill', { host: false }, 500],
    ['a power loss', { host: true }, 1_000],
  ])('gets a failure and a join if a member moves after %s', async (_, how, downMs) => {
    const { cluster, told } = await start();
    cluster.crash('b', how);
    await cluster.run(downMs);
    cluster.restart('b', { ip: '10.0.9.9' });
    await cluster.run(30_000);
    expect(told).toEqual([joined, 'member-failed 10.0.0.9 app', 'member-join 10.0.9.9 app']);
  });

  it('gets nothing if a quick restart changes nothing', async () => {
    const { cluster, told } = await start();
    await cluster.stop('b');
    cluster.restart('b');
    await cluster.run(10_000);
    expect(told).toEqual([joined]);
  });

  it.each([false, true])(
    'gets a join and an update if a newcomer sets tags at once (then opens its registry: %s)',
    async (opensRegistryLate) => {
      const { told } = await start({ laterRole: 'ready', opensRegistryLate });
      expect(told).toEqual(['member-join 10.0.0.9 ready', 'member-update 10.0.0.9 ready']);
    },
  );

  it('gets the join of a newcomer that opens its registry after ready()', async () => {
    const { cluster, told } = await start({ opensRegistryLate: true });
    expect(cluster.node('a').members.get('b')?.tags.has('rg')).toBe(true);
    expect(told).toEqual([joined]);
  });
});
