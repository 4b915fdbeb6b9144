import { expect, it } from 'vitest';

import { codec } from '../../../src/wire/codec.ts';
import { Harness, addressOf, alive } from './harness.ts';

/** Node `n<stream>` joins by the stream of that number. */
function join(seed: Harness, stream: number, userState: Uint8Array = new Uint8Array()): void {
  const nodes = [{ ...alive('n'), name: `n${stream}`, port: 8_000 + stream, state: 0 }];
  const message = { kind: 'push-pull', join: true, nodes, userState } as const;
  seed.input({ kind: 'stream-request', stream, from: addressOf('n'), message });
}

/** The number of nodes in each reply so far. */
function replies(seed: Harness): number[] {
  return seed.outputs.flatMap((output) =>
    output.kind === 'stream-reply' && output.message?.kind === 'push-pull'
      ? [output.message.nodes.length]
      : [],
  );
}

function joined(count: number, everyMs = 0, seed = new Harness()): Harness {
  for (let stream = 1; stream <= count; stream += 1) {
    seed.advance(everyMs);
    join(seed, stream);
  }
  return seed;
}

it('answers four joins at once, and the rest of a burst together when it is over', () => {
  const seed = joined(7, 10);
  seed.advance(49);
  expect(replies(seed)).toEqual([1, 2, 3, 4]);
  seed.advance(1);
  expect(replies(seed)).toEqual([1, 2, 3, 4, 8, 8, 8]);
  join(seed, 8);
  expect(replies(seed)).toHaveLength(8);
});

it('answers joins that are far apart at once', () => {
  expect(replies(joined(7, 50))).toEqual([1, 2, 3, 4, 5, 6, 7]);
});

it.each([
  { streamTimeoutMs: 10_000, batch: 25 },
  { streamTimeoutMs: 400, batch: 10 },
])(
  'answers in time during a long burst, with a timeout of $streamTimeoutMs ms',
  ({ streamTimeoutMs, batch }) => {
    const seed = joined(4 + batch + 1, 10, new Harness({ streamTimeoutMs }));
    expect(replies(seed)).toHaveLength(4 + batch);
    seed.advance(50);
    expect(replies(seed)).toHaveLength(4 + batch + 1);
  },
);

it('keeps neither more than 128 joins nor a large state', () => {
  const seed = joined(140);
  expect(replies(seed)).toHaveLength(4 + 128);
  join(seed, 141, new Uint8Array(4_097));
  expect(replies(seed)).toHaveLength(4 + 128 + 1);
});

it('answers a known name at once', () => {
  const seed = joined(6);
  join(seed, 1);
  expect(replies(seed)).toEqual([1, 2, 3, 4, 5]);
});

it('merges the state as it was received, though its buffer is reused', () => {
  const seed = joined(4);
  const times = { time: 70, eventTime: 1, queryTime: 1 };
  const state = codec.encodeSerf({
    kind: 'serf-state',
    statusTimes: null,
    leftMembers: [],
    events: [],
    ...times,
  });
  join(seed, 5, state);
  state.fill(0);
  seed.advance(50);
  expect(seed.engine.clocks.memberTime).toBe(70);
});
