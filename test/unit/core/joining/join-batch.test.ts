import { describe, expect, it } from 'vitest';

import { codec } from '../../../../src/wire/codec.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { addressOf, alive } from '../../../support/engine/messages.ts';

/** Node `n<stream>` joins by the stream of that number. */
function join(
  seed: Harness,
  stream: number,
  userState: Uint8Array = new Uint8Array(),
  isMoreComing = false,
): void {
  const nodes = [{ ...alive('n'), name: `n${stream}`, port: 8_000 + stream, state: 0 }];
  const message = { kind: 'push-pull', join: true, nodes, userState } as const;
  seed.input({ kind: 'stream-request', stream, from: addressOf('n'), message, isMoreComing });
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

it('a seed answers four joins at once, and the rest of a burst together when the burst ends', () => {
  const seed = joined(7, 10);
  seed.advance(19);
  expect(replies(seed)).toEqual([1, 2, 3, 4]);
  seed.advance(1);
  expect(replies(seed)).toEqual([1, 2, 3, 4, 8, 8, 8]);
  seed.advance(30);
  join(seed, 8);
  expect(replies(seed)).toHaveLength(8);
});

it('a seed waits longer for a further join in a large cluster', () => {
  const seed = joined(64);
  seed.advance(49);
  expect(replies(seed)).toHaveLength(4);
  seed.advance(1);
  expect(replies(seed)).toHaveLength(64);
});

it('a seed answers joins that are far apart at once', () => {
  expect(replies(joined(7, 50))).toEqual([1, 2, 3, 4, 5, 6, 7]);
});

it.each([
  { streamTimeoutMs: 10_000, batch: 25 },
  { streamTimeoutMs: 400, batch: 10 },
])(
  'a seed answers in time during a long burst, with a timeout of $streamTimeoutMs ms',
  ({ streamTimeoutMs, batch }) => {
    const seed = joined(4 + batch + 1, 10, new Harness({ streamTimeoutMs }));
    expect(replies(seed)).toHaveLength(4 + batch);
    seed.advance(50);
    expect(replies(seed)).toHaveLength(4 + batch + 1);
  },
);

it('a seed keeps neither more than 128 joins nor a large state', () => {
  const seed = joined(140);
  expect(replies(seed)).toHaveLength(4 + 128);
  join(seed, 141, new Uint8Array(4_097));
  expect(replies(seed)).toHaveLength(4 + 128 + 1);
});

it('a seed answers a known name at once', () => {
  const seed = joined(6);
  join(seed, 1);
  expect(replies(seed)).toEqual([1, 2, 3, 4, 5]);
});

it('a seed merges the state as it was received, though its buffer is reused', () => {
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

it('a seed sends the newcomers of a burst to the members that were answered before', () => {
  const seed = joined(7, 0, new Harness({ gossipNodes: 0, probeIntervalMs: 1e9 }));
  seed.advance(50);
  const told = seed.sent.flatMap(({ to, message }) =>
    message.kind === 'alive' ? [`${to.port}: ${message.node}`] : [],
  );
  expect(told).toEqual(
    [8_001, 8_002, 8_003, 8_004].flatMap((port) =>
      [1, 2, 3, 4, 5, 6, 7].map((n) => `${port}: n${n}`),
    ),
  );
});

it.each([
  { members: 64, receivers: 63 },
  { members: 65, receivers: 0 },
])(
  'a seed sends the newcomers to $receivers others if there are $members members',
  ({ members, receivers }) => {
    const seed = joined(members - 5, 50, new Harness({ gossipNodes: 0, probeIntervalMs: 1e9 }));
    seed.advance(50);
    for (let stream = 101; stream <= 110; stream += 1) join(seed, stream);
    seed.advance(50);
    expect(new Set(seed.sent.map(({ to }) => to.port)).size).toBe(receivers);
  },
);

describe('joins whose connections are open at the same time', () => {
  function joinedTogether(count: number, seed = new Harness({ tethers: true })): Harness {
    for (let stream = 1; stream <= count; stream += 1)
      join(seed, stream, undefined, stream < count);
    return seed;
  }

  it('are answered one by one and without delay if they are few', () => {
    expect(replies(joinedTogether(4))).toEqual([1, 2, 3, 4]);
  });

  it('wait 20 ms for a connection that sends nothing', () => {
    const seed = new Harness();
    join(seed, 1, undefined, true);
    seed.advance(19);
    expect(replies(seed)).toEqual([]);
    seed.advance(1);
    expect(replies(seed)).toEqual([1]);
  });

  it('all get one reply if they are many', () => {
    const seed = joinedTogether(5);
    seed.advance(20);
    expect(replies(seed)).toEqual([6, 6, 6, 6, 6]);
  });

  it('do not delay the gossip about a latecomer', () => {
    const seed = joinedTogether(9);
    seed.advance(300);
    join(seed, 10);
    expect(seed.sentOf('alive').map(({ node }) => node)).toContain('n10');
  });
});

describe('a newcomer', () => {
  /** Node `a` joins `b`, whose reply lists `b`, `c` and these entries. */
  function newcomer(...listed: ReturnType<typeof alive>[]): Harness {
    return joinedAfter(0, new Harness(), listed);
  }

  function joinedAfter(tookMs: number, node: Harness, listed: ReturnType<typeof alive>[]): Harness {
    node.command({ kind: 'join', targets: [addressOf('b')], ignoreOld: false });
    node.advance(tookMs);
    const nodes = [alive('b'), alive('c'), ...listed].map((one) => ({
      ...one,
      name: one.node,
      state: 0,
    }));
    const message = { kind: 'push-pull', join: true, nodes, userState: new Uint8Array() } as const;
    node.input({ kind: 'exchange-replied', exchange: node.exchanges()[0]?.exchange ?? 0, message });
    return node;
  }

  const doings = (node: Harness) => ({
    gossips: node.sentOf('alive').some((message) => message.node !== 'b'),
    announces: node.sentOf('join-intent').length > 0,
  });

  it('of a batch gossips about no join, and delays its intent for a second', () => {
    const node = newcomer(alive('a'));
    expect(node.outputsOf('answered')).toMatchObject([{ id: 1, result: { ok: true } }]);
    node.advance(999);
    expect(doings(node)).toEqual({ gossips: false, announces: false });
    node.advance(1);
    expect(doings(node)).toEqual({ gossips: false, announces: true });
  });

  it.each([
    ['that was answered alone', []],
    ['that finds its earlier process in the reply', [alive('a', 5)]],
  ])('%s gossips the joins and its intent at once', (_, listed) => {
    const node = newcomer(...listed);
    node.advance(200);
    expect(doings(node)).toEqual({ gossips: true, announces: true });
  });

  it.each([100, 5_000])(
    'whose join took %i ms dials its tethers and probes without delay',
    (tookMs) => {
      const options = { tethers: true, probeIntervalMs: 100, probeTimeoutMs: 50 };
      const node = joinedAfter(tookMs, new Harness(options), [alive('a')]);
      node.clear();
      node.advance(1);
      expect(node.exchanges()).toHaveLength(2);
      node.advance(99);
      expect(node.sentOf('ping')).toHaveLength(1);
    },
  );

  it('of a batch that leaves at once sends no join intent after that', () => {
    const node = newcomer(alive('a'));
    node.command({ kind: 'leave' });
    node.advance(2_000);
    expect(node.sentOf('leave-intent')).not.toEqual([]);
    expect(node.sentOf('join-intent')).toEqual([]);
  });
});
