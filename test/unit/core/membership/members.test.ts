import { assert, describe, expect, it } from 'vitest';
import { codec } from '../../../../src/wire/codec.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { addressOf, alive } from '../../../support/engine/messages.ts';

const join = (node: string, time: number) => ({ kind: 'join-intent', node, time }) as const;
const leave = (node: string, time: number, prune = false) =>
  ({ kind: 'leave-intent', node, time, prune }) as const;
const dead = (node: string, from = 'c') => ({ kind: 'dead', node, incarnation: 1, from }) as const;

describe('a join intent', () => {
  // Go: TestSerf_joinIntent_bufferEarly
  it('about an unknown member is kept and passed on once', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.hear('b', join('x', 10));
    expect(node.engine.stats().intentQueue).toBe(1);
    node.hear('b', join('x', 10));
    expect(node.engine.stats()).toMatchObject({ intentQueue: 1, memberTime: 11 });
    node.hear('b', alive('x'));
    expect(node.member('x')).toMatchObject({ status: 'alive', statusTime: 10 });
  });

  it('that is not newer than the last one accepted changes nothing', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.hear('b', join('b', 12));
    node.hear('b', join('b', 11));
    expect(node.member('b')?.statusTime).toBe(12);
    expect(node.engine.stats().intentQueue).toBe(1);
  });

  it('that is newer takes a leave back', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.hear('b', leave('b', 9));
    expect(node.member('b')?.status).toBe('leaving');
    node.hear('b', join('b', 10));
    expect(node.member('b')).toMatchObject({ status: 'alive', statusTime: 10 });
    expect(node.facts('member-stayed')).toHaveLength(1);
  });
});

describe('a leave intent', () => {
  // Go: TestSerf_leaveIntent_bufferEarly
  it('about an unknown member is kept and passed on once, and makes it appear as leaving', () => {
    const node = new Harness();
    node.hear('b', leave('x', 10));
    node.hear('b', leave('x', 10));
    expect(node.engine.stats().intentQueue).toBe(1);
    node.hear('b', alive('x'));
    expect(node.member('x')).toMatchObject({ status: 'leaving', statusTime: 10 });
  });

  it('that is newer makes the member leaving and moves the clock past it', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.hear('b', leave('b', 14));
    expect(node.member('b')).toMatchObject({ status: 'leaving', statusTime: 14 });
    expect(node.engine.stats().memberTime).toBe(15);
  });

  it('that is older than the last one accepted changes nothing and is not kept', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.hear('b', join('b', 12));
    node.hear('b', leave('b', 10));
    expect(node.member('b')?.status).toBe('alive');
  });

  it('followed by SWIM’s dead message makes the member left, which would otherwise be failed', () => {
    const node = new Harness();
    node.hear('b', alive('b'), alive('c'));
    node.hear('b', leave('b', 5));
    node.hear('b', dead('b', 'b'), dead('c', 'c'));
    expect(node.member('b')).toMatchObject({ status: 'left', nodeState: 'left' });
    expect(node.member('c')).toMatchObject({ status: 'failed', nodeState: 'left' });
  });

  it('in the same packet as SWIM’s dead message is applied first', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    const payload = codec.encodeSerf(leave('b', 5));
    node.hear('b', dead('b', 'b'), { kind: 'user', payload });
    expect(node.facts('member-failed')).toHaveLength(0);
    expect(node.member('b')?.status).toBe('left');
  });

  it('about a failed member makes it left, with the age of its failure', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.hearAndVerify('b', dead('b'));
    const failedAt = node.now;
    node.now += 1000;
    node.hear('c', leave('b', 5));
    expect(node.member('b')).toMatchObject({ status: 'left', goneSince: failedAt });
    expect(node.facts('member-left')[0]?.forced).toBe(true);
  });

  it('about this node while it stays is answered with a newer join intent', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.hear('b', leave('a', 30));
    expect(node.member('a')?.status).toBe('alive');
    node.advance(1000);
    expect(node.sentOf('join-intent')[0]).toEqual(join('a', 31));
    expect(node.sentOf('leave-intent')).toHaveLength(0);
  });

  it('about this node with the time of its join intent is refuted too', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    const timeAfter = (time: number): number | undefined => {
      node.hear('c', leave('a', time));
      // The refutation waits for one probe timeout.
      node.advance(500);
      return node.member('a')?.statusTime;
    };
    expect([timeAfter(30), timeAfter(31), timeAfter(31)]).toEqual([31, 32, 32]);
  });

  it('that a live member may have missed is sent to it again, until it objects', () => {
    const node = new Harness({ reapIntervalMs: 15_000, probeIntervalMs: 1_000_000 });
    node.hear('b', alive('b'), alive('c'));
    node.hear('c', leave('b', 5));
    node.clear();
    node.advance(15_000);
    const again = node.sent.filter(({ to }) => to.ip === addressOf('b').ip);
    expect(again.at(-1)?.message).toEqual({
      kind: 'user',
      payload: codec.encodeSerf(leave('b', 5)),
    });
    node.hear('b', join('b', 6));
    node.clear();
    node.advance(15_000);
    expect(node.sentOf('leave-intent')).toHaveLength(0);
  });

  // Go: TestSerf_eventsLeave_avoidInfiniteLeaveRebroadcast
  it('sent twice and received out of order ends with the member left and nothing queued', () => {
    const node = new Harness();
    node.hear('b', alive('b'), alive('c'));
    node.hear('b', leave('b', 6));
    node.hear('b', dead('b', 'b'));
    node.hear('b', leave('b', 5));
    node.hear('b', leave('b', 7));
    node.advance(60_000);
    expect(node.member('b')).toMatchObject({ status: 'left', statusTime: 7 });
    expect(node.engine.stats().intentQueue).toBe(0);
  });
});

describe('a pruning intent', () => {
  // Go: TestSerf_forceLeaveLeft
  it('removes a failed and a left member at once', () => {
    const node = new Harness();
    node.hear('b', alive('b'), alive('c'));
    node.hearAndVerify('b', dead('b'));
    node.hear('b', dead('c'));
    node.hear('d', leave('c', 3));
    node.hear('d', leave('b', 4, true));
    node.hear('d', leave('c', 5, true));
    expect(node.facts('member-reaped').map(({ name }) => name)).toEqual(['b', 'c']);
    expect(node.engine.stats().members).toBe(1);
  });

  // Go: TestSerf_forceLeaveLeaving
  // Differs from TestSerf_forceLeaveLeaving: A member that SWIM still counts as up is forgotten
  // once it is gone.
  it('about a live member waits until the member is gone, so that no stale record remains', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.hear('d', leave('b', 4, true));
    expect(node.member('b')?.status).toBe('leaving');
    node.hearAndVerify('b', dead('b'));
    expect(node.engine.stats().members).toBe(1);
    expect(node.facts('member-reaped')).toHaveLength(1);
  });

  it('is dropped if the live member refutes it', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.hear('d', leave('b', 4, true));
    node.hear('b', join('b', 5));
    expect(node.member('b')?.status).toBe('alive');
    node.hearAndVerify('b', dead('b'));
    expect(node.member('b')?.status).toBe('failed');
  });
});

describe('a Lamport time', () => {
  it('beyond the largest jump is refused and counted, and the clock stays', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.hear('b', join('b', 2 ** 40));
    node.hear('b', { kind: 'leave-intent', node: 'b', time: 2n ** 63n, prune: false });
    node.hear('b', {
      kind: 'user-event',
      time: 2n ** 64n - 1n,
      name: 'x',
      payload: null,
      coalesce: false,
    });
    expect(node.engine.stats()).toMatchObject({ memberTime: 1, eventTime: 1 });
    expect(node.engine.stats().drops['bad-time']).toBe(3);
    expect(node.member('b')?.status).toBe('alive');
  });
});

describe('a returning member', () => {
  // Go: TestSerf_joinLeaveJoin
  it('that had left is alive again, with its status time kept', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.hear('b', leave('b', 5));
    node.hear('b', dead('b', 'b'));
    node.hear('b', alive('b', 2));
    expect(node.member('b')).toMatchObject({ status: 'alive', statusTime: 5 });
    expect(node.facts('member-joined').filter(({ name }) => name === 'b')).toHaveLength(2);
  });
});

describe('the reaper', () => {
  // Go: TestSerf_ReapHandler
  it('removes the failed and the left, each after its own time, and keeps the young', () => {
    const node = new Harness({
      reconnectTimeoutMs: 60_000,
      tombstoneTimeoutMs: 120_000,
      reapIntervalMs: 15_000,
    });
    node.hear('b', alive('b'), alive('c'));
    node.hearAndVerify('b', dead('b'));
    node.hear('c', leave('c', 3));
    node.hear('c', dead('c', 'c'));
    node.advance(59_000);
    expect(node.facts('member-reaped')).toHaveLength(0);
    node.advance(20_000);
    expect(node.facts('member-reaped')).toMatchObject([{ name: 'b', reason: 'failed-timeout' }]);
    node.advance(60_000);
    expect(node.facts('member-reaped')[1]).toMatchObject({
      name: 'c',
      reason: 'tombstone-timeout',
    });
    expect([...node.engine.members.keys()]).toEqual(['a']);
  });
});

describe('reconnecting', () => {
  it('offers a push/pull to a failed member that answers to its name, and never to one that left', () => {
    const node = new Harness({ reconnectIntervalMs: 30_000, streamProbes: false });
    node.hear('b', alive('b'));
    node.hearAndVerify('b', dead('b'));
    node.clear();
    node.advance(31_000);
    expect(node.exchanges()).toMatchObject([
      { to: { ip: '127.0.0.2' }, request: { kind: 'ping', node: 'b' } },
    ]);
    node.endStreamPing('ack');
    expect(node.exchanges().slice(1)).toMatchObject([
      { to: { ip: '127.0.0.2' }, request: { join: true } },
    ]);
    node.hear('c', leave('b', 5));
    node.clear();
    node.advance(120_000);
    expect(node.exchanges()).toHaveLength(0);
  });
});

describe('a status time of this node that only other members know', () => {
  const serfState = (statusTimes: ReadonlyMap<string, number>) =>
    codec.encodeSerf({
      kind: 'serf-state',
      time: 9,
      statusTimes,
      leftMembers: [],
      eventTime: 1,
      events: [],
      queryTime: 1,
    });
  const state = (userState: Uint8Array) =>
    ({ kind: 'push-pull', join: false, nodes: [], userState }) as const;

  it('is answered with a newer join intent, because it may come from a leave intent that has not arrived yet', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.pushPullReply(state(serfState(new Map([['a', 5]]))));
    expect(node.member('a')).toMatchObject({ status: 'alive', statusTime: 9 });
    node.advance(1000);
    expect(node.sentOf('join-intent')[0]).toEqual(join('a', 9));
  });

  it('is not handed on for a member that is leaving, since receivers take it for a join', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.hear('b', leave('b', 5));
    const decoded = codec.decodeSerf(node.pushPullReply(state(serfState(new Map()))).userState);
    const times = decoded.ok && decoded.value.kind === 'serf-state' && decoded.value.statusTimes;
    expect(times && [...times.keys()]).toEqual(['a']);
  });
});

it('a state names a changing part of many old leaves, and each recent one', () => {
  const node = new Harness();
  const comeAndGo = (name: string): void => {
    node.hear('c', { ...alive('b'), node: name }, dead(name, name));
    node.hear('c', leave(name, 5));
  };
  for (let at = 0; at < 1_100; at += 1) comeAndGo(`pod-${at}`);
  node.advance(600_000);
  comeAndGo('recent');
  node.advance(60_000);
  const states = Array.from({ length: 20 }, () => {
    const message = {
      kind: 'push-pull',
      join: false,
      nodes: [],
      userState: new Uint8Array(),
    } as const;
    const [reply] = node.input({
      kind: 'stream-request',
      stream: 1,
      from: addressOf('c'),
      message,
    });
    assert(reply?.kind === 'stream-reply' && reply.message?.kind === 'push-pull');
    const state = codec.decodeSerf(reply.message.userState);
    assert(state.ok && state.value.kind === 'serf-state');
    return state.value.leftMembers ?? [];
  });
  expect(states.every((left) => left.length <= 513 && left.includes('recent'))).toBe(true);
  expect(new Set(states.flat()).size).toBe(1_101);
});

it('the departed members in an older node’s state displace no intent that came by gossip', () => {
  const node = new Harness();
  node.hear('c', leave('b', 5));
  const leftMembers = Array.from({ length: 5_000 }, (_, at) => `pod-${at}`);
  const clocks = { time: 9, eventTime: 1, queryTime: 1 };
  const userState = codec.encodeSerf({
    kind: 'serf-state',
    ...clocks,
    statusTimes: null,
    leftMembers,
    events: [],
  });
  node.pushPullReply({ kind: 'push-pull', join: false, nodes: [], userState });
  node.hear('c', alive('b'));
  expect(node.member('b')).toMatchObject({ status: 'leaving' });
});
