/** Go agents also learn at once that a Folkmoot node was killed. */

import { profiles } from 'folkmoot';
import { expect, it } from 'vitest';
import { Resources } from '../support/processes/resources.ts';
import { complaintsIn, startGoAgent } from '../support/agents/go-agent.ts';
import { startHostedNode } from '../support/nodes/folkmoot-host.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { aliveView, allSee } from '../support/agents/view.ts';
import { waitFor } from '../support/results/wait-for.ts';

/** With this profile, and with Serf's `wan`, a suspicion lasts longer than the test waits. */
const profile = { ...profiles.lan, suspicionMult: 60 };

describeWithPeers('in a cluster of both kinds', (peer) => {
  it('Go agents hear that a killed Folkmoot node has failed before any suspicion could have ended', async () => {
    await using resources = new Resources();
    const go1 = resources.add(await startGoAgent({ peer, name: 'go-1', profile: 'wan' }));
    const go2 = resources.add(
      await startGoAgent({ peer, name: 'go-2', profile: 'wan', join: [go1.address] }),
    );
    const folkmootNodes = await Promise.all(
      ['moot-1', 'moot-2', 'moot-3'].map(async (name) =>
        resources.add(await startHostedNode({ name, profile })),
      ),
    );
    for (const folkmoot of folkmootNodes) await folkmoot.join(go1.address);
    const all = [go1, go2, ...folkmootNodes];
    await allSee(all, aliveView(all));
    // The Go agents stand between them on the ring: they were asked too, and have no tether.
    await waitFor(
      async () => {
        const stats = await Promise.all(folkmootNodes.map((folkmoot) => folkmoot.stats()));
        return stats.every(({ tethers }) => tethers >= 2);
      },
      { describe: 'all Folkmoot nodes hold tethers with both others' },
    );
    for (const go of [go1, go2]) expect(complaintsIn(go.log.split('\n'))).toEqual([]);

    await folkmootNodes[2]?.host.kill();
    for (const go of [go1, go2]) {
      await waitFor(() => go.log.includes('EventMemberFailed: moot-3'));
      expect(go.log).not.toContain('suspect timeout reached');
    }
  });
});
