/** A cluster becomes whole again after a partition so long that each half has forgotten the other. */
// @module-tag long

import { expect, it } from 'vitest';
import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import { createNetwork } from '../support/machine/namespaces.ts';
import { startHostedNode } from '../support/nodes/folkmoot-host.ts';
import type { HostedNode } from '../support/nodes/folkmoot-host.ts';
import { describeWithPeers, hasNamespaces } from '../support/machine/peers.ts';
import { aliveView, allSee, allSeeStatus } from '../support/agents/view.ts';
import { waitFor } from '../support/results/wait-for.ts';

const often = { go: { reconnect_interval: '1s' }, folkmoot: { reconnectIntervalMs: 1_000 } };
const never = { go: { reconnect_interval: '10h' }, folkmoot: { reconnectIntervalMs: 36_000_000 } };

const port = 7_946;

describeWithPeers('two Go agents and two Folkmoot nodes in network namespaces', (peer) => {
  it.skipIf(!hasNamespaces).each([
    { who: 'the Go agents', go: often.go, folkmoot: never.folkmoot },
    { who: 'Folkmoot nodes', go: never.go, folkmoot: often.folkmoot },
  ])('become one again after a long partition when $who reconnect', async ({ go, folkmoot }) => {
    await using network = await createNetwork(4);
    await using resources = new Resources();
    const [h0, h1, h2, h3] = network.hosts;
    if (!h0 || !h1 || !h2 || !h3) throw new Error('four hosts');
    const [go1, go2] = [
      resources.add(await startGoAgent({ ...h0, peer, port, name: 'go-1', config: go })),
      resources.add(await startGoAgent({ ...h1, peer, port, name: 'go-2', config: go })),
    ];
    const [folkmoot1, folkmoot2] = [
      resources.add(
        await startHostedNode({ ip: h2.ip, port, name: 'moot-1', limits: folkmoot }, h2),
      ),
      resources.add(
        await startHostedNode({ ip: h3.ip, port, name: 'moot-2', limits: folkmoot }, h3),
      ),
    ];
    const everybody = [go1, go2, folkmoot1, folkmoot2];
    for (const member of [go2, folkmoot1, folkmoot2]) await member.join(go1.address);
    await allSee(everybody, aliveView(everybody));

    await network.split([h1, h3]);
    await Promise.all([
      ...['go-2', 'moot-2'].map((name) => allSeeStatus([go1, folkmoot1], name, 'failed', 90_000)),
      ...['go-1', 'moot-1'].map((name) => allSeeStatus([go2, folkmoot2], name, 'failed', 90_000)),
    ]);
    // Long: gossip has forgotten the other half, and only Serf remembers it.
    await Promise.all([
      forgets(folkmoot1, ['go-2', 'moot-2']),
      forgets(folkmoot2, ['go-1', 'moot-1']),
    ]);

    await network.heal([h1, h3]);
    await allSee(everybody, aliveView(everybody), 60_000);
    for (const node of [folkmoot1, folkmoot2]) expect(await node.state()).toBe('alive');
  });
});

async function forgets(folkmoot: HostedNode, names: readonly string[]): Promise<void> {
  await waitFor(
    async () => {
      const members = await folkmoot.members();
      const remembered = members.filter(({ name }) => names.includes(name));
      return remembered.every(({ nodeState }) => nodeState === 'unknown');
    },
    { describe: `${folkmoot.name} forgets ${names.join(' and ')}`, deadlineMs: 60_000 },
  );
}
