/** Tethers reveal the death of a process at once. A crashed thread or a leave is not mistaken for one. */
// @module-tag long

import { profiles } from 'folkmoot';
import { describe, expect, it } from 'vitest';
import { Resources } from '../../support/processes/resources.ts';
import { startHostedNode } from '../../support/nodes/folkmoot-host.ts';
import type {
  HostedNode,
  HostedNodeOptions,
  ToldEvent,
} from '../../support/nodes/folkmoot-host.ts';
import { allSee, aliveView } from '../../support/agents/view.ts';
import { waitFor } from '../../support/results/wait-for.ts';

/** No suspicion of a cluster of the `lan` profile ends sooner: what is known before is not known by it. */
const suspicionMsMin = 4_000;

describe('a process that dies', () => {
  it('is reported as failed by all nodes before a suspicion could time out', async () => {
    await using resources = new Resources();
    // No suspicion ends within this test.
    const nodes = await startCluster(resources, 8, {
      profile: { ...profiles.lan, suspicionMult: 60 },
    });
    const [victim, ...others] = nodes as [HostedNode, ...HostedNode[]];
    await victim.host.kill();
    await Promise.all(others.map((other) => failureOf(other, victim.name)));
    const reasons = await Promise.all(others.map((other) => other.why(victim.name)));
    expect(reasons.filter((why) => why.includes('its process is gone'))).not.toEqual([]);
  });

  it('is detected only by suspicion if tethers are turned off', async () => {
    await using resources = new Resources();
    const nodes = await startCluster(resources, 3, { limits: { tethers: false } });
    const [victim, ...others] = nodes as [HostedNode, ...HostedNode[]];
    expect(await Promise.all(nodes.map(tethersOf))).toEqual([0, 0, 0]);
    const killedAt = Date.now();
    await victim.host.kill();
    const told = await Promise.all(others.map((other) => failureOf(other, victim.name)));
    const fastest = Math.min(...told.map(({ at }) => at - killedAt));
    expect(fastest).toBeGreaterThanOrEqual(suspicionMsMin);
  });
});

describe('a process that lives', () => {
  it.each(['exit', 'throw'] as const)(
    'has not failed for anybody when it loses its thread (%s)',
    async (how) => {
      await using resources = new Resources();
      const nodes = await startCluster(resources, 4);
      const [faulty, ...others] = nodes as [HostedNode, ...HostedNode[]];
      await faulty.host.killWorkers(how);
      await waitFor(async () => (await restartsOf(faulty)) === 1, {
        describe: 'its thread is started again',
      });
      // Held again by all that ask for it: whatever was to come of the old ones has come.
      await areTethered(nodes);
      await allSee(nodes, aliveView(nodes));
      for (const other of others) {
        expect(await other.events()).not.toContain(`member-failed ${faulty.name}`);
      }
    },
  );

  it('is neither suspected nor failed if its process ends after it has left', async () => {
    await using resources = new Resources();
    const nodes = await startCluster(resources, 3);
    const [leaver, ...others] = nodes as [HostedNode, ...HostedNode[]];
    await leaver.leave();
    await leaver.host.kill();
    for (const other of others) {
      await other.hears(`member-leave ${leaver.name}`);
      expect(await other.events()).not.toContain(`member-failed ${leaver.name}`);
      expect(await other.suspicions()).toEqual([]);
    }
  });
});

async function startCluster(
  resources: Resources,
  count: number,
  options: Partial<HostedNodeOptions> = {},
): Promise<readonly HostedNode[]> {
  const names = Array.from({ length: count }, (_, index) => `n${index + 1}`);
  const nodes = await Promise.all(
    names.map(async (name) =>
      resources.add(await startHostedNode({ profile: 'lan', ...options, name })),
    ),
  );
  const [first, ...others] = nodes as [HostedNode, ...HostedNode[]];
  await Promise.all(others.map((other) => other.join(first.address)));
  await allSee(nodes, aliveView(nodes));
  if (options.limits?.tethers !== false) await areTethered(nodes);
  return nodes;
}

/** Each node dials two others, if there are two, and has those that dialled it beside. */
async function areTethered(nodes: readonly HostedNode[]): Promise<void> {
  await waitFor(async () => (await Promise.all(nodes.map(tethersOf))).every((held) => held >= 2), {
    describe: 'all hold tethers with two others',
  });
}

async function tethersOf(node: HostedNode): Promise<number> {
  return (await node.stats()).tethers;
}

async function restartsOf(node: HostedNode): Promise<number> {
  // In between there is no engine to ask.
  return (await node.stats()).restarts;
}

function failureOf(node: HostedNode, name: string): Promise<ToldEvent> {
  return waitFor(
    async () =>
      (await node.told()).find(
        ({ kind, names }) => kind === 'member-failed' && names.includes(name),
      ),
    { describe: `${node.name} hears that ${name} has failed`, everyMs: 50 },
  );
}
