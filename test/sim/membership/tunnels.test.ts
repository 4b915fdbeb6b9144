/** Gossip through a tunnel with an MTU of 1,280 bytes, whose firewall drops fragments. */

import { expect, it } from 'vitest';

import { startCluster } from '../../../src/testing/index.ts';
import type { ServerNodeOptions, TestClusterOptions } from '../../../src/testing/index.ts';
import { tunnel } from '../../support/simulation/networks.ts';

type Options = Partial<Omit<TestClusterOptions, 'node'>> & { readonly node: ServerNodeOptions };

/** Emits events of these sizes once a second. Returns the share that arrives, without the help of a push/pull. */
async function delivered(sizes: readonly number[], options: Options) {
  let heard = 0;
  const node = { profile: { pushPullIntervalMs: 0 }, ...options.node };
  const cluster = await startCluster({ nodes: 5, ...options, node }, ({ event$ }) => {
    event$.subscribe(() => (heard += 1));
  });
  await cluster.run(30_000);
  for (let second = 0; second < 8; second += 1) {
    await cluster.call('n1', (_, sender) =>
      Promise.all(
        sizes.map((size) => sender.emit('cache', Buffer.alloc(size), { coalesce: false })),
      ),
    );
    await cluster.run(1_000);
  }
  await cluster.run(5_000);
  return heard / (8 * sizes.length * cluster.names.length);
}

const small = Array.from({ length: 20 }, (_, index) => 110 + index);

it('over a tunnel, a node delivers a stream of small events, with a key and a label', async () => {
  const node = { encryptKey: Buffer.alloc(32, 1).toString('base64'), label: 'production' };
  expect(await delivered(small, { network: tunnel, node })).toBe(1);
});

it.each([true, false])(
  'over a tunnel, a node sends an event that is larger than a batch (gossipAtOnce: %s)',
  async (gossipAtOnce) => {
    const node = { limits: { userEventBytesMax: 1_400, gossipAtOnce } };
    const sizes = [1, 1_300, 1];
    expect(await delivered(sizes, { nodes: 2, node })).toBe(1);
    // It travels alone, so a tunnel loses no other event with it.
    expect(await delivered(sizes, { nodes: 2, node, network: tunnel })).toBe(5 / 6);
  },
);

it('a node sends an event that is larger than a batch with a probe if there are no gossip rounds', async () => {
  const profile = { pushPullIntervalMs: 0, gossipNodes: 0, probeIntervalMs: 500 };
  const node = { limits: { userEventBytesMax: 1_400 }, profile };
  expect(await delivered([1_200], { nodes: 2, node })).toBe(1);
});

it('batches follow a packetBytesMax that is lower or higher than the default', async () => {
  const narrow = {
    network: { datagramBytesMax: 1_105 },
    node: { limits: { packetBytesMax: 1_100 } },
  };
  expect(await delivered(small, narrow)).toBe(1);
  const jumbo = { network: tunnel, node: { limits: { packetBytesMax: 8_000 } } };
  expect(await delivered(small, jumbo)).toBeLessThan(0.5);
});
