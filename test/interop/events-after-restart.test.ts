/** Which recent events a restarted node gets in a cluster with a Go agent and the last release. */
// @module-tag long

import { createNode, formatAddress } from 'folkmoot';
import type { NodeOptions } from 'folkmoot';
import { connectRpc } from 'folkmoot/rpc';
import { expect, it } from 'vitest';

import { makePlace } from '../support/snapshot/snapshot-place.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import { allSeeStatus } from '../support/agents/view.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { freePort } from '../support/machine/ports.ts';
import { importFrom, lastRelease } from '../support/machine/releases.ts';
import { Resources } from '../support/processes/resources.ts';
import { waitFor } from '../support/results/wait-for.ts';

const release = lastRelease();

async function start(create: typeof createNode, options: NodeOptions) {
  const node = await create({ bind: '127.0.0.1:0', logger: false, ...options });
  const heard: string[] = [];
  node.event$.subscribe(({ name }) => heard.push(name));
  return { node, heard, [Symbol.asyncDispose]: () => node.shutdown() };
}

describeWithPeers('a cluster with a Go agent and the last release', (peer) => {
  async function startOthers(resources: Resources, seedKind: string) {
    const go = resources.add(await startGoAgent({ peer, name: 'go' }));
    const released = await importFrom<{ createNode: typeof createNode }>(release.root, 'index.js');
    const old = resources.add(await start(released.createNode, { name: 'old' }));
    await old.node.join([go.address]);
    const isGo = seedKind === 'the Go agent';
    return {
      go,
      old,
      seed: isGo ? go.address : formatAddress(old.node.address),
      /** Sends an event from the seed, which therefore has it. */
      emit: (name: string) => (isGo ? go.emit(name) : old.node.emit(name, '')),
    };
  }
  const seedKinds = ['the Go agent', 'the last release'];

  it.skipIf(!release.isReady).each(seedKinds)(
    'gives a new member the latest of 600 events last, if its seed is %s',
    async (seedKind) => {
      await using resources = new Resources();
      const { seed, emit, go, old } = await startOthers(resources, seedKind);
      const names = Array.from({ length: 600 }, (_, at) => `v${at + 1}`);
      for (const name of names) await emit(name);
      // Otherwise gossip would bring the member some events, in any order.
      await using client = await connectRpc({ address: go.rpcAddress });
      await waitFor(
        async () =>
          (await client.stats()).get('serf')?.get('event_queue') === '0' &&
          (await old.node.stats()).eventQueue === 0,
        { describe: 'the gossip has ended', deadlineMs: 90_000 },
      );
      const { node, heard } = resources.add(await start(createNode, { name: 'new' }));
      await node.join([seed]);
      await waitFor(() => heard.length > 500);
      expect(heard).toEqual(names.slice(-heard.length));
    },
  );

  it.skipIf(!release.isReady).each(seedKinds)(
    'repeats no event after graceful restarts, and leaves a file that a Go agent reads, if the seed is %s',
    async (seedKind) => {
      await using resources = new Resources();
      const { go, old, seed, emit } = await startOthers(resources, seedKind);
      const place = resources.add(await makePlace());
      const port = await freePort('127.0.0.1');
      const options = { name: 'n', bind: `127.0.0.1:${port}`, snapshot: place.path };
      for (const round of [1, 2, 3]) {
        await emit(`missed-${round}`);
        const { node, heard } = resources.add(await start(createNode, options));
        await node.join([seed]);
        await emit(`new-${round}`);
        await waitFor(() => heard.includes(`new-${round}`));
        expect(heard).toEqual([`missed-${round}`, `new-${round}`]);
        await allSeeStatus([go], 'n', 'alive');
        if (round === 3) await node.shutdown();
        else {
          await node[Symbol.asyncDispose]();
          await allSeeStatus([go], 'n', 'left');
          await waitFor(() => old.node.members.get('n')?.status === 'left');
        }
      }

      await emit('for-go');
      const config = { snapshot_path: place.path };
      const heir = resources.add(await startGoAgent({ peer, name: 'n', port, config }));
      await waitFor(() => heir.log.includes('user-event: for-go'));
      expect(heir.log).not.toMatch(/user-event: (?:missed|new)|Unrecognized snapshot line/);
    },
  );
});
