/** All members see a crashed member as failed, and none sees a briefly paused member as failed. */
// @module-tag long

import { expect, it } from 'vitest';
import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { startHostedNode } from '../support/nodes/folkmoot-host.ts';
import type { HostedNode, HostedNodeOptions } from '../support/nodes/folkmoot-host.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import type { Peer } from '../support/machine/peers.ts';
import { aliveView, allSee, allSeeStatus } from '../support/agents/view.ts';
import { waitFor } from '../support/results/wait-for.ts';

describeWithPeers('in a cluster of both kinds', (peer) => {
  it('a Go agent that is killed has failed for all, and is alive again for all once restarted', async () => {
    await using resources = new Resources();
    const { go1, go2, folkmoot1, folkmoot2 } = await startCluster(resources, peer);
    await go2.kill();
    await allSeeStatus([go1, folkmoot1, folkmoot2], 'go-2', 'failed');
    await folkmoot1.hears('member-failed go-2');
    await folkmoot2.hears('member-failed go-2');

    await go2.start();
    await go2.join(folkmoot1.address);
    await allSee([go1, go2, folkmoot1, folkmoot2], aliveView([go1, go2, folkmoot1, folkmoot2]));
    await expectNoConflict([go1, go2], [folkmoot1, folkmoot2]);
    expect(await eventsAbout(folkmoot1, 'go-2')).toEqual([
      'member-join',
      'member-failed',
      'member-join',
    ]);
  });

  it('a Folkmoot node that is killed has failed for all, and is alive again for all once restarted', async () => {
    await using resources = new Resources();
    const { go1, go2, folkmoot1, folkmoot2, folkmoot2Options } = await startCluster(
      resources,
      peer,
    );
    await folkmoot2.host.kill();
    await allSeeStatus([go1, go2, folkmoot1], 'moot-2', 'failed');
    await folkmoot1.hears('member-failed moot-2');

    const again = resources.add(await startHostedNode(folkmoot2Options));
    await again.join(go1.address);
    await allSee([go1, go2, folkmoot1, again], aliveView([go1, go2, folkmoot1, again]));
    await expectNoConflict([go1, go2], [folkmoot1, again]);
    expect(await eventsAbout(folkmoot1, 'moot-2')).toEqual([
      'member-join',
      'member-failed',
      'member-join',
    ]);
  });

  it('a Folkmoot node that comes back without joining is found by the Go agents', async () => {
    await using resources = new Resources();
    const { go1, go2, folkmoot1, folkmoot2, folkmoot2Options } = await startCluster(
      resources,
      peer,
    );
    await folkmoot2.host.kill();
    await allSeeStatus([go1, go2, folkmoot1], 'moot-2', 'failed');
    const again = resources.add(await startHostedNode(folkmoot2Options));
    await allSee([go1, go2, folkmoot1, again], aliveView([go1, go2, folkmoot1, again]), 60_000);
    await expectNoConflict([go1, go2], [folkmoot1, again]);
  });

  it.each(['go-2', 'moot-2'])(
    '%s, stopped until it is suspected, refutes and never fails',
    async (name) => {
      await using resources = new Resources();
      const cluster = await startCluster(resources, peer);
      const { go1, go2, folkmoot1, folkmoot2 } = cluster;
      const paused = name === 'go-2' ? go2 : folkmoot2.host;
      paused.signal('SIGSTOP');
      await waitFor(async () => (await folkmoot1.suspicions()).includes(`member-suspect ${name}`), {
        describe: `moot-1 suspects ${name}`,
        everyMs: 20,
      });
      paused.signal('SIGCONT');
      await waitFor(async () => (await folkmoot1.suspicions()).includes(`member-refuted ${name}`), {
        describe: `moot-1 hears that ${name} refutes`,
      });
      await allSee([go1, go2, folkmoot1, folkmoot2], aliveView([go1, go2, folkmoot1, folkmoot2]));
      for (const folkmoot of [folkmoot1, folkmoot2]) {
        expect(await folkmoot.events()).not.toContainEqual(
          expect.stringContaining('member-failed'),
        );
      }
      for (const go of [go1, go2]) expect(go.log).not.toContain('EventMemberFailed');
    },
  );
});

interface Cluster {
  readonly go1: GoAgent;
  readonly go2: GoAgent;
  readonly folkmoot1: HostedNode;
  readonly folkmoot2: HostedNode;
  /** What starts `folkmoot2` again: same name, address and tags. */
  readonly folkmoot2Options: HostedNodeOptions;
}

async function startCluster(resources: Resources, peer: Peer): Promise<Cluster> {
  // Go agents look for failed members themselves, every so often: here often.
  const config = { reconnect_interval: '2s' };
  const go1 = resources.add(await startGoAgent({ peer, config, name: 'go-1' }));
  const go2 = resources.add(
    await startGoAgent({ peer, config, name: 'go-2', tags: { role: 'b' }, join: [go1.address] }),
  );
  const folkmoot1 = resources.add(await startHostedNode({ name: 'moot-1' }));
  const folkmoot2 = resources.add(await startHostedNode({ name: 'moot-2', tags: { role: 'd' } }));
  await folkmoot1.join(go1.address);
  await folkmoot2.join(folkmoot1.address);
  await allSee([go1, go2, folkmoot1, folkmoot2], aliveView([go1, go2, folkmoot1, folkmoot2]));
  const folkmoot2Options = { name: 'moot-2', port: folkmoot2.port, tags: folkmoot2.tags };
  return { go1, go2, folkmoot1, folkmoot2, folkmoot2Options };
}

async function eventsAbout(folkmoot: HostedNode, name: string): Promise<readonly string[]> {
  const events = await folkmoot.events();
  return events
    .filter((event) => event.endsWith(` ${name}`))
    .map((event) => event.split(' ')[0] ?? '');
}

async function expectNoConflict(
  agents: readonly GoAgent[],
  folkmootNodes: readonly HostedNode[],
): Promise<void> {
  for (const go of agents) expect(go.log).not.toMatch(/onflict/);
  for (const folkmoot of folkmootNodes) {
    const texts = (await folkmoot.log()).map(({ text }) => text);
    expect(texts).not.toContainEqual(expect.stringMatching(/onflict/));
  }
}
