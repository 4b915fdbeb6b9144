/** Leaves, forced leaves and tags spread from Go agents to Folkmoot nodes, and back. */
// @module-tag long

import { expect, it } from 'vitest';
import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { startHostedNode } from '../support/nodes/folkmoot-host.ts';
import type { HostedNode } from '../support/nodes/folkmoot-host.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import type { Peer } from '../support/machine/peers.ts';
import { aliveView, allSee, allSeeStatus } from '../support/agents/view.ts';

describeWithPeers('in a cluster of both kinds', (peer) => {
  it('a member that leaves has left for all, on both sides', async () => {
    await using resources = new Resources();
    const { go1, go2, folkmoot1, folkmoot2 } = await startCluster(resources, peer);
    await go2.leave();
    await allSeeStatus([go1, folkmoot1, folkmoot2], 'go-2', 'left');
    await folkmoot1.hears('member-leave go-2');
    await folkmoot2.leave();
    expect(await folkmoot2.state()).toBe('left');
    await folkmoot2.shutdown();
    await allSeeStatus([go1, folkmoot1], 'moot-2', 'left');
    await folkmoot1.hears('member-leave moot-2');
    expect(await folkmoot1.events()).not.toContainEqual(expect.stringContaining('member-failed'));
    // Between two Go agents, the dead message can overtake the leave intent.
    expect(go1.log).not.toMatch(/EventMemberFailed: (?!go-2 )/);
  });

  it('a member that left and starts again is alive for all', async () => {
    await using resources = new Resources();
    const { go1, go2, folkmoot1, folkmoot2 } = await startCluster(resources, peer);
    await go2.leave();
    await folkmoot2.leave();
    await folkmoot2.host.kill();
    await allSeeStatus([go1, folkmoot1], 'go-2', 'left');
    await allSeeStatus([go1, folkmoot1], 'moot-2', 'left');
    await go2.start();
    await go2.join(folkmoot1.address);
    const again = resources.add(
      await startHostedNode({ name: 'moot-2', port: folkmoot2.port, tags: folkmoot2.tags }),
    );
    await again.join(go1.address);
    await allSee([go1, go2, folkmoot1, again], aliveView([go1, go2, folkmoot1, again]));
  });

  it('a failed Go agent that Folkmoot forces out has left for all', async () => {
    await using resources = new Resources();
    const { go1, go2, folkmoot1, folkmoot2 } = await startCluster(resources, peer);
    await go2.kill();
    await allSeeStatus([go1, folkmoot1, folkmoot2], 'go-2', 'failed');
    await folkmoot1.forceLeave('go-2');
    await allSeeStatus([go1, folkmoot1, folkmoot2], 'go-2', 'left');
    await folkmoot2.hears('member-leave go-2');
  });

  it('a failed Folkmoot node that a Go agent forces out has left for all', async () => {
    await using resources = new Resources();
    const { go1, go2, folkmoot1, folkmoot2 } = await startCluster(resources, peer);
    await folkmoot2.host.kill();
    await allSeeStatus([go1, go2, folkmoot1], 'moot-2', 'failed');
    await go1.forceLeave('moot-2');
    await allSeeStatus([go1, go2, folkmoot1], 'moot-2', 'left');
    await folkmoot1.hears('member-leave moot-2');
  });

  it('a pruned member is gone for all, whichever side pruned it', async () => {
    await using resources = new Resources();
    const { go1, go2, folkmoot1, folkmoot2 } = await startCluster(resources, peer);
    await go2.kill();
    await allSeeStatus([go1, folkmoot1, folkmoot2], 'go-2', 'failed');
    await folkmoot1.forceLeave('go-2', { prune: true });
    await allSeeStatus([go1, folkmoot1, folkmoot2], 'go-2', 'none');
    await folkmoot2.host.kill();
    await allSeeStatus([go1, folkmoot1], 'moot-2', 'failed');
    await go1.forceLeave('moot-2', { prune: true });
    await allSeeStatus([go1, folkmoot1], 'moot-2', 'none');
    await folkmoot1.hears('member-reap go-2');
    await folkmoot1.hears('member-reap moot-2');
  });

  it('a live member that is forced out stays, on either side', async () => {
    await using resources = new Resources();
    const { go1, go2, folkmoot1, folkmoot2 } = await startCluster(resources, peer);
    await folkmoot1.forceLeave('go-2');
    await go1.forceLeave('moot-2');
    await allSee([go1, go2, folkmoot1, folkmoot2], aliveView([go1, go2, folkmoot1, folkmoot2]));
    expect(await folkmoot2.state()).toBe('alive');
  });

  it('new, changed and removed tags arrive on both sides', async () => {
    await using resources = new Resources();
    const { go1, go2, folkmoot1, folkmoot2 } = await startCluster(resources, peer);
    const everybody = [go1, go2, folkmoot1, folkmoot2];
    await folkmoot1.setTags({ role: 'changed', zone: 'nördlich', empty: '' });
    await allSee(everybody, aliveView(everybody));
    await go1.setTags({ role: 'other', added: 'x=y' });
    await allSee(everybody, aliveView(everybody));
    await folkmoot1.setTags({});
    await go1.setTags({ only: '1' });
    await allSee(everybody, aliveView(everybody));
    const updates = (await folkmoot2.events()).filter((event) => event.startsWith('member-update'));
    expect(updates.filter((event) => event.endsWith('moot-1'))).toHaveLength(2);
    expect(updates.filter((event) => event.endsWith('go-1')).length).toBeGreaterThanOrEqual(2);
  });
});

interface Cluster {
  readonly go1: GoAgent;
  readonly go2: GoAgent;
  readonly folkmoot1: HostedNode;
  readonly folkmoot2: HostedNode;
}

// The local profile sends news to two members only, dead ones among them, and a prune that is missed
// is never told again: by any of Serf's own agents neither. The lan profile sends it to all four.
const profile = 'lan';

async function startCluster(resources: Resources, peer: Peer): Promise<Cluster> {
  const go1 = resources.add(
    await startGoAgent({ peer, profile, name: 'go-1', tags: { role: 'a' } }),
  );
  const go2 = resources.add(
    await startGoAgent({ peer, profile, name: 'go-2', join: [go1.address] }),
  );
  const folkmoot1 = resources.add(
    await startHostedNode({ profile, name: 'moot-1', tags: { role: 'c' } }),
  );
  const folkmoot2 = resources.add(await startHostedNode({ profile, name: 'moot-2' }));
  await folkmoot1.join(go1.address);
  await folkmoot2.join(folkmoot1.address);
  await allSee([go1, go2, folkmoot1, folkmoot2], aliveView([go1, go2, folkmoot1, folkmoot2]));
  return { go1, go2, folkmoot1, folkmoot2 };
}
