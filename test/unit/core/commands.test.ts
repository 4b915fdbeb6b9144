import { describe, expect, it } from 'vitest';
import { codec } from '../../../src/wire/codec.ts';
import { Harness } from '../../support/engine/harness.ts';
import { addressOf, alive } from '../../support/engine/messages.ts';

describe('leaving', () => {
  it('gossips the intent, then its own dead message, and then waits a while', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    const call = node.command({ kind: 'leave' });
    expect(node.engine.localState).toBe('leaving');
    expect(node.member('a')?.status).toBe('leaving');
    node.advance(20_000, () => call.result !== undefined);
    expect(call.result).toEqual({ ok: true, value: { kind: 'leave', complete: true } });
    expect(node.engine.localState).toBe('left');
    expect(node.member('a')).toMatchObject({ status: 'left', nodeState: 'left' });
    expect(node.sentOf('leave-intent')[0]).toMatchObject({ node: 'a', time: 1, prune: false });
    expect(node.sentOf('dead')[0]).toMatchObject({ node: 'a', from: 'a', incarnation: 1 });
  });

  it.each([
    { answering: ['b', 'c'], afterMs: 100 + 40 },
    { answering: ['b'], afterMs: 200 + 40 },
  ])('delays its dead message for members that are behind: $answering answer', (scenario) => {
    const node = new Harness({ probeIntervalMs: 1_000_000 });
    node.hear('b', alive('b'), alive('c'));
    node.command({ kind: 'leave' });
    node.advance(100);
    for (const { node: name, sequence } of node.sentOf('ping')) {
      if (scenario.answering.includes(name))
        node.hear(name, { kind: 'ack', sequence, payload: null });
    }
    node.advance(scenario.afterMs - 100 - 1);
    expect(node.sentOf('dead')).toEqual([]);
    node.advance(1);
    expect(node.sentOf('dead')[0]).toMatchObject({ node: 'a', from: 'a' });
  });

  it('alone takes no time', () => {
    const node = new Harness();
    const call = node.command({ kind: 'leave' });
    node.advance(0);
    expect(call.result?.ok).toBe(true);
  });

  it('stops waiting when the last other member is gone as well', () => {
    const node = new Harness({ gossipNodes: 0, probeIntervalMs: 1_000_000 });
    node.hear('b', alive('b'));
    const call = node.command({ kind: 'leave' });
    node.advance(100);
    node.hear('b', { kind: 'dead', node: 'b', incarnation: 1, from: 'b' });
    node.advance(1);
    expect(call.result).toEqual({ ok: true, value: { kind: 'leave', complete: true } });
  });

  it('twice is one leave, and leaving again afterwards resolves at once', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    const calls = [node.command({ kind: 'leave' }), node.command({ kind: 'leave' })];
    node.advance(20_000);
    expect(calls.map((call) => call.result?.ok)).toEqual([true, true]);
    expect(node.command({ kind: 'leave' }).result?.ok).toBe(true);
  });

  it('still answers pings, refutes nothing, and refuses other commands', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    node.command({ kind: 'leave' });
    node.hear('b', { kind: 'suspect', node: 'a', incarnation: 5, from: 'b' }, alive('a', 9));
    expect(node.member('a')?.incarnation).toBe(1);
    const call = node.command({ kind: 'set-tags', tags: new Map() });
    const { result } = call;
    expect(result?.ok === false && result.error.code).toBe('ERR_STATE');
  });
});

describe('a forced leave', () => {
  it('of a failed member marks it as left, and is gossiped', () => {
    const node = new Harness();
    node.hear('b', alive('b'), alive('c'));
    node.hearAndVerify('c', { kind: 'dead', node: 'b', incarnation: 1, from: 'c' });
    const call = node.command({ kind: 'force-leave', name: 'b', prune: false });
    expect(node.member('b')?.status).toBe('left');
    node.advance(5000);
    expect(call.result).toEqual({ ok: true, value: { kind: 'force-leave', known: true } });
    expect(node.sentOf('leave-intent')[0]).toMatchObject({ node: 'b', prune: false });
  });

  // Go: TestSerfRemoveFailedNode_ourself
  it('of an unknown name succeeds at once when nobody else is there, and says that it is unknown', () => {
    const node = new Harness();
    const call = node.command({ kind: 'force-leave', name: 'nobody', prune: true });
    expect(call.result).toEqual({ ok: true, value: { kind: 'force-leave', known: false } });
  });

  it('that could not be gossiped often enough reports that, and stays in effect', () => {
    const node = new Harness({ gossipNodes: 0, probeIntervalMs: 1_000_000 });
    node.hear('b', alive('b'), alive('c'));
    node.hearAndVerify('c', { kind: 'dead', node: 'b', incarnation: 1, from: 'c' });
    const call = node.command({ kind: 'force-leave', name: 'b', prune: false });
    node.advance(5001);
    const { result } = call;
    expect(result?.ok === false && result.error.code).toBe('ERR_TIMEOUT');
    expect(node.member('b')?.status).toBe('left');
  });
});

describe('setting tags', () => {
  it('raises the incarnation, updates this node and is gossiped', () => {
    const node = new Harness({ tags: new Map([['role', 'web']]) });
    node.hear('b', alive('b'));
    const tags = new Map([['role', 'db']]);
    const call = node.command({ kind: 'set-tags', tags });
    expect(node.member('a')?.tags).toEqual(tags);
    expect(node.facts('member-updated')[0]?.previousTags.get('role')).toBe('web');
    node.advance(5000);
    expect(call.result?.ok).toBe(true);
    expect(node.sentOf('alive').findLast((message) => message.node === 'a')).toMatchObject({
      incarnation: 2,
      meta: codec.encodeTags(tags),
    });
  });

  // Go: TestDelegate_BadData
  // Differs from TestDelegate_BadData: Tags that are too large are refused with `ERR_TAGS_SIZE`
  // instead of a panic.
  it('too large for the wire changes nothing', () => {
    const node = new Harness();
    const call = node.command({ kind: 'set-tags', tags: new Map([['x', 'y'.repeat(600)]]) });
    const { result } = call;
    expect(result?.ok === false && result.error).toMatchObject({
      code: 'ERR_TAGS_SIZE',
      details: { bytesMax: 512 },
    });
    expect(node.member('a')).toMatchObject({ incarnation: 1, tags: new Map() });
  });
});

describe('a name conflict about this node', () => {
  const rival = alive('a', 1, { address: Uint8Array.of(127, 0, 0, 99) });

  function vote(mine: number, theirs: number): Harness {
    const node = new Harness();
    node.hear('b', alive('b'), alive('c'), rival);
    // The rival answers the check of its address, so the conflict is real.
    node.endStreamPing('ack');
    node.advance(1000);
    const [query] = node.sentOf('query');
    if (query === undefined) throw new Error('no vote was called');
    expect(codec.decodeText(query.payload)).toBe('a');
    for (let voter = 0; voter < mine + theirs; voter += 1) {
      const address = voter < mine ? Uint8Array.of(127, 0, 0, 1) : Uint8Array.of(127, 0, 0, 99);
      const member = {
        name: 'a',
        address,
        port: 7946,
        tags: null,
        status: 1,
        protocolMin: 1,
        protocolMax: 5,
        protocolCurrent: 2,
        delegateMin: 2,
        delegateMax: 5,
        delegateCurrent: 5,
      };
      const payload = codec.encodeSerf({ kind: 'conflict-response', member });
      const { time, id } = query;
      const response = { kind: 'query-response', time, id, flags: 0, payload } as const;
      node.hear('b', { ...response, from: `voter-${voter}` });
      node.hear('b', { ...response, from: `voter-${voter}` });
    }
    node.advance(60_000);
    return node;
  }

  const hasLost = (node: Harness): boolean =>
    node.outputs.some((output) => output.kind === 'name-lost');

  it('is put to the vote: the majority keeps the name, the minority gives up', () => {
    expect(hasLost(vote(2, 1))).toBe(false);
    expect(hasLost(vote(1, 2))).toBe(true);
    expect(hasLost(vote(1, 1))).toBe(true);
  });

  it('is put to the vote again when the other one comes back', () => {
    const node = vote(2, 1);
    // The others have been silent since.
    node.hear('b', alive('b', 9), alive('c', 9), rival);
    // The rival answers the check of its address, so the conflict is real.
    node.endStreamPing('ack');
    node.advance(1_000);
    expect(new Set(node.sentOf('query').map(({ id }) => id)).size).toBe(2);
  });

  it('stays with the holder when nobody votes', () => {
    expect(hasLost(vote(0, 0))).toBe(false);
  });

  it('of another name is answered with what this node knows of it', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    const base = {
      kind: 'query',
      time: 1,
      address: Uint8Array.of(127, 0, 0, 9),
      port: 1234,
      sourceNode: 'x',
      filters: null,
      flags: 0,
      relayFactor: 0,
      timeoutNs: 1_000_000_000,
      name: '_serf_conflict',
    } as const;
    node.hear('b', { ...base, id: 5, payload: codec.encodeText('b') });
    node.hear('b', { ...base, id: 6, payload: codec.encodeText('a') });
    const answers = node.sentOf('query-response');
    expect(answers).toHaveLength(1);
    expect(answers[0]).toMatchObject({ id: 5, from: 'a' });
    const decoded = codec.decodeSerf(answers[0]?.payload ?? new Uint8Array(0));
    expect(decoded.ok && decoded.value).toMatchObject({ member: { name: 'b', status: 1 } });
  });
});

describe('resuming after a crash', () => {
  it('keeps the members without new join events, and announces a higher incarnation', () => {
    const first = new Harness();
    first.hear('b', alive('b'));
    first.command({ kind: 'set-tags', tags: new Map([['role', 'web']]) });
    const second = new Harness({ resume: first.engine.checkpoint(), pushPullIntervalMs: 30_000 });
    expect(second.facts('member-joined')).toHaveLength(0);
    expect(second.member('b')?.status).toBe('alive');
    expect(second.member('a')).toMatchObject({ incarnation: 3, status: 'alive' });
    expect(second.member('a')?.tags.get('role')).toBe('web');
    second.advance(10);
    expect(second.exchanges()[0]?.to).toEqual(addressOf('b'));
  });
});
