import { describe, expect, it } from 'vitest';
import { capabilityOf } from '../../../../src/catalogue/capability.ts';
import { codec } from '../../../../src/wire/codec.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { addressOf, alive } from '../../../support/engine/messages.ts';
import {
  deltas,
  epoch,
  withPeer,
  answerPull,
  askFor,
  capable,
  catalogueSent,
  complete,
  known,
  openRegistry,
  outcome,
  pulls,
  put,
  viewOf,
} from './wires.ts';

/** The Serf message type of the side channel. */
const sideChannelType = 200;

describe('a catalogue that is not open', () => {
  it('ignores the catalogue’s messages, and answers no stream', () => {
    const node = new Harness();
    node.hear('b', capable('b', epoch));
    node.hear('b', { kind: 'catalogue-digest', hashes: new Uint8Array(128) });
    const payload = codec.encodeSerf({ kind: 'catalogue-pull', isComplete: true, heads: [] });
    const message = { kind: 'user', payload } as const;
    const from = addressOf('b');
    const outputs = node.input({ kind: 'stream-request', stream: 3, from, message });
    expect(outputs).toContainEqual({ kind: 'stream-reply', stream: 3, message: null });
    expect(node.engine.stats().drops['unknown-type']).toBe(2);
    expect(node.engine.catalogue).toBeUndefined();
    expect(node.engine.stats().catalogue).toBeUndefined();
  });

  it('refuses commands until it is opened, and then refuses a second opening', () => {
    const node = new Harness();
    expect(outcome(put(node, { a: 'x' }).result)).toMatchObject({ code: 'ERR_STATE' });
    expect(outcome(openRegistry(node, epoch).result)).toEqual({
      kind: 'open-catalogue',
      epoch,
    });
    expect(outcome(openRegistry(node, epoch).result)).toMatchObject({ code: 'ERR_STATE' });
  });
});

describe('the capability tag', () => {
  it('is announced by one update when the registry opens, and survives later changes of tags', () => {
    const node = new Harness({ tags: new Map([['role', 'web']]) });
    openRegistry(node, epoch);
    expect(node.facts('member-updated')).toHaveLength(1);
    const tag = capabilityOf(epoch);
    expect([...(node.member('a')?.tags ?? [])]).toEqual([
      ['role', 'web'],
      ['rg', tag],
    ]);
    node.command({ kind: 'set-tags', tags: new Map([['zone', 'x']]) });
    expect([...(node.member('a')?.tags ?? [])]).toEqual([
      ['zone', 'x'],
      ['rg', tag],
    ]);
  });

  it('must fit beside the other tags', () => {
    const node = new Harness({ tags: new Map([['role', 'x'.repeat(495)]]) });
    expect(outcome(openRegistry(node, epoch).result)).toMatchObject({
      code: 'ERR_TAGS_SIZE',
    });
    expect(node.engine.catalogue).toBeUndefined();
  });

  it('limits the catalogue’s messages to the members that have it', () => {
    const node = new Harness();
    node.hear('b', alive('b'), alive('c'), capable('d', epoch));
    openRegistry(node, epoch);
    put(node, { web: 'one' });
    node.advance(5_000);
    const user = node.sent.filter(({ message }) => message.kind === 'user');
    expect(user.length).toBeGreaterThan(5);
    const reached = user.flatMap(({ to, message }) => {
      return message.kind === 'user' && message.payload[0] === sideChannelType ? [to.ip] : [];
    });
    expect(new Set(reached)).toEqual(new Set([addressOf('d').ip]));
    expect(viewOf(node).stats().peers).toBe(1);
  });
});

describe('own changes', () => {
  it('are counted, reported at once, and pushed within 20 ms and as often as a broadcast', () => {
    const node = withPeer();
    const call = put(node, { web: 'one' });
    expect(outcome(call.result)).toEqual({ kind: 'put-services', version: 1, complete: true });
    expect(node.outputs).toContainEqual({ kind: 'catalogue-changed', owner: 'a' });
    node.advance(20);
    expect(catalogueSent(node, 'catalogue-deltas')).toHaveLength(1);
    node.advance(5_000);
    const sent = catalogueSent(node, 'catalogue-deltas');
    expect(sent).toHaveLength(4);
    expect(sent[0]?.deltas).toEqual([{ ...complete('a', epoch, { web: 'one' }) }]);
  });

  it('after the first are pushed at once, and share a packet if they follow within 15 ms', () => {
    const node = withPeer();
    const versions = () => catalogueSent(node, 'catalogue-deltas').map((one) => one.deltas[0]?.to);
    put(node, { web: '1' });
    node.advance(5_000);
    node.clear();
    put(node, { web: '2' });
    node.advance(0);
    expect(versions()).toEqual([2]);
    for (const text of ['3', '4']) {
      put(node, { web: text });
      node.advance(7);
    }
    expect(versions()).toEqual([2]);
    node.advance(1);
    expect(versions()).toEqual([2, 4]);
  });

  it('are applied and answered at once, and pushed together when they come too fast', () => {
    const node = withPeer({ changeSetsBurstMax: 2, changeSetsPerSecondMax: 0.1 });
    const pushes = (): number => viewOf(node).stats().packetsSent - viewOf(node).stats().digests;
    for (const text of ['1', '2']) put(node, { web: text });
    // Until both have been told as often as planned.
    node.advance(3_000);
    const told = pushes();
    const third = put(node, { web: '3' });
    const fourth = put(node, { web: '4', log: 'x' }, true);
    expect(known(node, 'a')).toEqual({ web: '4', log: 'x' });
    expect(outcome(third.result)).toMatchObject({ version: 3, complete: true });
    node.advance(3_000);
    expect([pushes(), fourth.result]).toEqual([told, undefined]);
    node.advance(5_000);
    expect(pushes()).toBeGreaterThan(told);
  });

  it('that would pass a limit are refused whole, with the limit and its value', () => {
    const node = withPeer({ servicesPerNodeMax: 2 });
    put(node, { a: '1' });
    const call = put(node, { b: '2', c: '3' });
    expect(outcome(call.result)).toMatchObject({
      code: 'ERR_SERVICE_LIMIT',
      details: { limit: 'servicesPerNodeMax', value: 3, max: 2 },
    });
    expect(known(node, 'a')).toEqual({ a: '1' });
  });

  it('can be awaited until they were sent as often as planned', () => {
    const node = withPeer();
    const call = put(node, { web: 'one' }, true);
    node.advance(500);
    expect(call.result).toBeUndefined();
    node.advance(1_000);
    expect(outcome(call.result)).toMatchObject({ version: 1, complete: true });
  });

  it('are not awaited without peers, nor for longer than the broadcast timeout', () => {
    const alone = new Harness();
    openRegistry(alone, epoch);
    expect(outcome(put(alone, { web: '1' }, true).result)).toMatchObject({ complete: true });
    const held = withPeer({ bytesPerSecondMax: 0.001, burstBytesMax: 1 });
    put(held, { web: '1' });
    held.advance(100);
    const call = put(held, { web: '2' }, true);
    held.advance(4_900);
    expect(call.result).toBeUndefined();
    held.advance(200);
    expect(outcome(call.result)).toMatchObject({ version: 2, complete: false });
  });

  it('are answered at their deadline even if the node has left meanwhile', () => {
    const node = withPeer({ bytesPerSecondMax: 0.001, burstBytesMax: 1 });
    put(node, { web: '1' });
    node.advance(100);
    const call = put(node, { web: '2' }, true);
    node.command({ kind: 'leave' });
    node.advance(5_100);
    expect(outcome(call.result)).toMatchObject({ version: 2, complete: false });
  });

  it('wait for the budget, while digests do not', () => {
    const node = withPeer({ bytesPerSecondMax: 1, burstBytesMax: 60 });
    put(node, { web: 'x'.repeat(200) });
    node.advance(3_000);
    expect(catalogueSent(node, 'catalogue-deltas').length).toBeLessThan(4);
    expect(catalogueSent(node, 'catalogue-digest')).toHaveLength(3);
  });

  it('that are too large for a packet are announced by their version, so that peers pull them', () => {
    const node = withPeer();
    put(node, { a: 'x'.repeat(900), b: 'y'.repeat(900) });
    node.advance(20);
    expect(catalogueSent(node, 'catalogue-deltas')).toEqual([]);
    expect(catalogueSent(node, 'catalogue-notice')).toEqual([
      { kind: 'catalogue-notice', isReply: true, heads: [{ owner: 'a', epoch, version: 2 }] },
    ]);
    expect(askFor(node, { isComplete: false, heads: [{ owner: 'a', epoch, version: 0 }] })).toEqual(
      [complete('a', epoch, { a: 'x'.repeat(900), b: 'y'.repeat(900) })],
    );
  });
});

describe('a change that another node pushes', () => {
  it('is applied, reported and forwarded', () => {
    const node = withPeer();
    node.hear('c', capable('c', epoch));
    node.clear();
    node.hear('b', deltas(complete('c', epoch, { web: 'one' })));
    expect(node.outputs).toContainEqual({ kind: 'catalogue-changed', owner: 'c' });
    expect(known(node, 'c')).toEqual({ web: 'one' });
    node.advance(20);
    expect(catalogueSent(node, 'catalogue-deltas')[0]?.deltas[0]?.owner).toBe('c');
    node.clear();
    node.hear('b', deltas(complete('c', epoch, { web: 'one' })));
    expect(node.outputs).toEqual([]);
  });

  it('is ignored for strangers, members without a registry, and members that have left', () => {
    const node = withPeer();
    node.hear('b', alive('c'));
    for (const owner of ['c', 'd']) node.hear('b', deltas(complete(owner, epoch, { x: 'y' })));
    expect([...viewOf(node).heads()].map(({ owner }) => owner).sort()).toEqual(['a', 'b']);
  });

  it('with a gap before it is requested from its sender, after a moment', () => {
    const node = withPeer();
    const delta = { owner: 'b', epoch, from: 3, to: 4, entries: [] };
    node.hear('b', deltas(delta));
    expect(pulls(node)).toEqual([]);
    node.advance(60);
    expect(pulls(node)).toMatchObject([
      { message: { isComplete: false, heads: [{ owner: 'b', epoch, version: 0 }] } },
    ]);
    expect(viewOf(node).stats().gaps).toBe(1);
    answerPull(node, pulls(node)[0]?.exchange ?? 0, [complete('b', epoch, { web: 'one' })]);
    expect(known(node, 'b')).toEqual({ web: 'one' });
    node.advance(1_000);
    expect(pulls(node)).toHaveLength(1);
  });

  it('may fill a gap before it is asked for', () => {
    const node = withPeer();
    node.hear('b', deltas({ owner: 'b', epoch, from: 1, to: 2, entries: [] }));
    node.hear('b', deltas({ ...complete('b', epoch, { web: 'one' }), to: 2 }));
    node.advance(500);
    expect(pulls(node)).toEqual([]);
  });
});

describe('members', () => {
  const taken = (): Harness => {
    const node = withPeer();
    node.hear('b', deltas(complete('b', epoch, { web: 'one' })));
    node.clear();
    return node;
  };

  it('that fail keep their services, for their return', () => {
    const node = taken();
    node.hearAndVerify('c', { kind: 'dead', incarnation: 1, node: 'b', from: 'c' });
    expect(known(node, 'b')).toEqual({ web: 'one' });
    expect(viewOf(node).stats().peers).toBe(0);
    node.hear('b', capable('b', epoch, 2));
    expect(known(node, 'b')).toEqual({ web: 'one' });
    node.advance(300);
    expect(catalogueSent(node, 'catalogue-digest').length).toBeGreaterThan(0);
  });

  it('that leave take their services with them', () => {
    const node = taken();
    node.hear('b', { kind: 'leave-intent', node: 'b', time: 50, prune: false });
    node.hear('b', { kind: 'dead', incarnation: 1, node: 'b', from: 'b' });
    expect(node.outputs).toContainEqual({ kind: 'catalogue-changed', owner: 'b' });
    expect(viewOf(node).head('b')).toBeUndefined();
    expect(viewOf(node).since('b', { epoch, version: 1 })).toMatchObject({ epoch: 0, entries: [] });
  });

  it('with a new epoch have no services until they announce some', () => {
    const node = taken();
    node.hear('b', capable('b', epoch + 5, 2));
    expect(known(node, 'b')).toEqual({});
    expect(viewOf(node).head('b')).toEqual({ owner: 'b', epoch: epoch + 5, version: 0 });
    expect(node.outputs).toContainEqual({ kind: 'catalogue-changed', owner: 'b' });
    node.hear('b', deltas({ ...complete('b', epoch, { web: 'old' }), to: 9 }));
    expect(known(node, 'b')).toEqual({});
  });

  it('that come back without a registry have no services', () => {
    const node = taken();
    node.hear('b', alive('b', 2));
    expect(viewOf(node).head('b')).toBeUndefined();
  });
});
