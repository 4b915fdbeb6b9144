/** A Go agent and a Folkmoot agent claim the same name. Members of both kinds vote, and both agents obey the result. */
// @module-tag long

import { expect, it } from 'vitest';

import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import type { FolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import type { Peer } from '../support/machine/peers.ts';
import { waitFor } from '../support/results/wait-for.ts';

type Kind = 'go' | 'folkmoot';
type Agent = GoAgent | FolkmootAgent;

async function start(resources: Resources, peer: Peer, kind: Kind, name: string, join?: Agent) {
  const flags = join === undefined ? [] : [`-join=${join.address}`];
  return resources.add(
    kind === 'go'
      ? await startGoAgent({ peer, name, flags })
      : await startFolkmootAgent({ name, flags }),
  );
}

/** Makes an agent learn of another's cluster, and that one of its own. */
function introduce(agent: Agent, other: Agent): Promise<unknown> {
  return 'rpc' in agent
    ? agent.rpc((client) => client.join([other.address]))
    : agent.join(other.address);
}

describeWithPeers('a name that two agents claim', (peer) => {
  it.each<[holder: Kind, stranger: Kind]>([
    ['go', 'folkmoot'],
    ['folkmoot', 'go'],
  ])(
    'is kept by the agent that most members know (%s), and given up by the other (%s)',
    async (...kinds) => {
      await using resources = new Resources();
      const [holder, stranger] = await Promise.all(
        kinds.map((kind) => start(resources, peer, kind, 'same')),
      );
      if (holder === undefined || stranger === undefined) throw new Error('there are two');
      // One vote may be lost on the way.
      const voters = await Promise.all([
        start(resources, peer, 'go', 'v1', holder),
        start(resources, peer, 'folkmoot', 'v2', holder),
        start(resources, peer, 'go', 'v3', holder),
      ]);
      const witness = await start(resources, peer, 'folkmoot', 'v4', stranger);
      const [first] = voters;
      await introduce(witness, first);
      // It would hear of its rival by gossip too, but that is left to chance.
      await introduce(first, stranger);
      expect(await stranger.exitCode()).toBe(0);
      for (const voter of voters) {
        await waitFor(async () => (await voter.view())['same']?.status === 'alive', {
          describe: `${voter.name} still has the one that stays`,
        });
        expect((await voter.view())['same']?.address).toBe(holder.address);
      }
      expect(holder.hasEnded).toBe(false);
    },
  );
});
