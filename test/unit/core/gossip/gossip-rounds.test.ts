/** When a node retransmits the user events of a steady stream. */

import { expect, it } from 'vitest';

import { Harness } from '../../../support/engine/harness.ts';
import { alive } from '../../../support/engine/messages.ts';

const batches = 40;
const eventsPerBatch = 3;

/** One of ten nodes, which has forwarded a batch of events every 160 ms. It never probes, so only gossip wakes it. */
function afterStream(): Harness {
  const node = new Harness({ probeIntervalMs: 1e9 });
  node.hear('b', ...Array.from('bcdefghij', (name) => alive(name)));
  node.advance(2_000);
  for (let batch = 0; batch < batches; batch += 1) {
    node.advance(160);
    node.hear(
      'b',
      ...Array.from({ length: eventsPerBatch }, (_, index) => {
        const time = 1 + batch * eventsPerBatch + index;
        const payload = new Uint8Array(64);
        return { kind: 'user-event', time, name: 'e', payload, coalesce: false } as const;
      }),
    );
  }
  return node;
}

function transmissions(node: Harness): number[] {
  const counts = Array<number>(batches * eventsPerBatch).fill(0);
  for (const { time } of node.sentOf('user-event')) {
    counts[Number(time) - 1] = (counts[Number(time) - 1] ?? 0) + 1;
  }
  return counts;
}

it('a node has sent each event eight times soon after the stream has ended', () => {
  const node = afterStream();
  node.advance(1_600);
  expect(new Set(transmissions(node))).toEqual(new Set([8]));
});

it('a node retransmits a membership change at the usual pace', () => {
  const node = afterStream();
  node.clear();
  node.hear('b', alive('k'));
  node.advance(400);
  expect(node.sentOf('alive')).toHaveLength(8);
});

it.each([
  { gossipNodes: 3, alives: 3 },
  { gossipNodes: 2, alives: 2 },
])(
  'with a limit of two and a fan-out of $gossipNodes, only membership messages go to $alives nodes',
  ({ gossipNodes, alives }) => {
    const node = new Harness({ probeIntervalMs: 1e9, retransmitMult: 2, gossipNodes });
    node.hear('b', ...Array.from('bcde', (name) => alive(name)));
    node.advance(2_000);
    node.hear('b', alive('f'));
    node.advance(2_000);
    node.hear('b', { kind: 'user-event', time: 1, name: 'e', payload: null, coalesce: false });
    node.advance(2_000);
    expect(node.sentOf('alive').filter((one) => one.node === 'f')).toHaveLength(alives);
    expect(node.sentOf('user-event')).toHaveLength(2);
  },
);
