import { describe, expect, it } from 'vitest';
import { capabilityOf } from '../../../../src/catalogue/capability.ts';
import { catalogueDefaults } from '../../../../src/catalogue/settings.ts';
import { codec } from '../../../../src/wire/codec.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { addressOf } from '../../../support/engine/messages.ts';
import {
  Wires,
  deltas,
  epoch,
  withPeer,
  answerPull,
  askFor,
  bytes,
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

describe('digests', () => {
  it('are not answered when all is the same', () => {
    const node = withPeer();
    node.advance(60_000, () => catalogueSent(node, 'catalogue-digest').length > 0);
    const digests = catalogueSent(node, 'catalogue-digest');
    expect(digests).toHaveLength(1);
    node.clear();
    for (const digest of digests) node.hear('b', digest);
    expect(node.outputs).toEqual([]);
  });

  it('that differ are answered with heads, after which the asker is sent what it lacks and its newer data is pulled', () => {
    const node = withPeer();
    put(node, { web: 'one' });
    node.clear();
    node.hear('b', { kind: 'catalogue-digest', hashes: new Uint8Array(128) });
    const [notice] = catalogueSent(node, 'catalogue-notice');
    expect(notice?.isReply).toBe(false);
    expect(notice?.heads).toContainEqual({ owner: 'a', epoch, version: 1 });
    node.clear();
    node.hear('b', {
      kind: 'catalogue-notice',
      isReply: false,
      heads: [
        { owner: 'a', epoch, version: 0 },
        { owner: 'b', epoch, version: 7 },
      ],
    });
    expect(catalogueSent(node, 'catalogue-deltas')[0]?.deltas).toEqual([
      complete('a', epoch, { web: 'one' }),
    ]);
    node.advance(60);
    expect(pulls(node)).toMatchObject([{ message: { heads: [{ owner: 'b', version: 0 }] } }]);
  });

  it('of a stranger are answered with one packet, and cause no pull', () => {
    const node = new Harness({ membersMax: 1_000 });
    openRegistry(node, epoch);
    for (let index = 0; index < 400; index += 1) {
      const name = `a-node-with-a-name-of-some-length-${index}`;
      node.hear('b', { ...capable('b', epoch), node: name, port: 1_000 + index });
      node.hear('b', deltas(complete(name, epoch, { web: 'one' })));
    }
    node.clear();
    node.hear('z', { kind: 'catalogue-digest', hashes: new Uint8Array(128) });
    expect(node.outputs.filter(({ kind }) => kind === 'send')).toHaveLength(1);
    expect(pulls(node)).toEqual([]);
  });
});

describe('a pull', () => {
  it('of the whole catalogue is made from two peers at the start, and not repeated', () => {
    const node = new Harness();
    openRegistry(node, epoch);
    node.advance(1_000);
    expect(pulls(node)).toEqual([]);
    node.hear('b', capable('b', epoch), capable('c', epoch));
    node.advance(60);
    expect(pulls(node)).toMatchObject([{ message: { isComplete: true } }]);
    answerPull(node, pulls(node)[0]?.exchange ?? 0, [complete('b', epoch, { web: 'one' })]);
    expect(known(node, 'b')).toEqual({ web: 'one' });
    node.advance(60);
    expect(pulls(node)).toHaveLength(2);
    expect(node.exchanges()[0]?.to).not.toEqual(node.exchanges()[1]?.to);
    answerPull(node, pulls(node)[1]?.exchange ?? 0, []);
    node.clear();
    node.advance(5_000);
    expect(pulls(node)).toEqual([]);
    // What has been known for long needs no pushing.
    expect(catalogueSent(node, 'catalogue-deltas')).toEqual([]);
  });

  it('that fails is tried with another peer', () => {
    const node = new Harness();
    openRegistry(node, epoch);
    node.hear('b', capable('b', epoch), capable('c', epoch), capable('d', epoch));
    node.advance(60);
    const failure = { reason: 'refused', text: 'nobody there' } as const;
    node.input({
      kind: 'exchange-failed',
      exchange: pulls(node)[0]?.exchange ?? 0,
      failure,
    });
    node.advance(60);
    expect(pulls(node)).toHaveLength(2);
  });

  it('is answered with what the asker lacks, also by a node that is leaving', () => {
    const node = withPeer();
    put(node, { web: 'one' });
    put(node, { web: 'two' });
    node.command({ kind: 'leave' });
    const head = { owner: 'a', epoch, version: 1 };
    expect(askFor(node, { isComplete: true, heads: [head] })).toMatchObject([{ from: 1, to: 2 }]);
    expect(askFor(node, { isComplete: true, heads: [] })).toMatchObject([{ from: 0, to: 2 }]);
    expect(askFor(node, { isComplete: false, heads: [] })).toEqual([]);
    node.advance(60_000);
    expect(node.engine.localState).toBe('left');
    expect(askFor(node, { isComplete: true, heads: [] })).toHaveLength(1);
  });

  it('runs with few peers at once', () => {
    const node = withPeer();
    const names = ['c', 'd', 'e', 'f', 'g', 'h'];
    for (const name of names) node.hear(name, capable(name, epoch));
    node.clear();
    for (const owner of names) {
      node.hear(owner, deltas({ owner, epoch, from: 3, to: 4, entries: [] }));
    }
    node.advance(500);
    expect(pulls(node)).toHaveLength(4);
    for (const { exchange } of pulls(node)) answerPull(node, exchange, []);
    node.advance(500);
    expect(pulls(node)).toHaveLength(6);
  });
});

describe('an own epoch that is lower than the one that the cluster knows', () => {
  it('is raised above it, with a new tag and the complete state for all', () => {
    const node = withPeer();
    put(node, { web: 'one' });
    node.clear();
    const later = epoch + 500;
    node.hear('b', {
      kind: 'catalogue-notice',
      isReply: false,
      heads: [{ owner: 'a', epoch: later, version: 3 }],
    });
    const { self } = viewOf(node);
    expect(self.version).toBe(2);
    // By a random step more than one: an earlier process may have been told the same.
    expect(self.epoch).toBeGreaterThan(later);
    expect(self.epoch).toBeLessThanOrEqual(later + 2 ** 20);
    expect(node.member('a')?.tags.get('rg')).toBe(capabilityOf(self.epoch));
    expect(node.outputs).toContainEqual({ kind: 'catalogue-changed', owner: 'a' });
    node.advance(20);
    expect(catalogueSent(node, 'catalogue-deltas').at(-1)?.deltas).toMatchObject([
      { owner: 'a', epoch: self.epoch, from: 0, to: 2, entries: [{ id: 'web', version: 2 }] },
    ]);
    expect(viewOf(node).stats().epochRaises).toBe(1);
  });

  it('is raised at most once a second, and never to an implausible value', () => {
    const node = withPeer();
    for (let step = 1; step <= 5; step += 1) {
      node.hear('b', deltas(complete('a', epoch + step * 100, { x: 'y' })));
    }
    expect(viewOf(node).stats().epochRaises).toBe(1);
    node.advance(1_000);
    node.hear('b', deltas(complete('a', 2 ** 52, { x: 'y' })));
    expect(viewOf(node).stats().epochRaises).toBe(1);
  });
});

describe('an engine that takes over from one that was lost', () => {
  const resumed = (ownEpoch: number): Harness => {
    const before = withPeer();
    put(before, { web: 'one' });
    const checkpoint = before.engine.checkpoint();
    const node = new Harness({
      resume: checkpoint,
      catalogue: {
        epoch,
        limits: catalogueDefaults,
        resume: [
          complete('a', ownEpoch, { web: 'one' }),
          complete('b', epoch, { log: 'x' }),
          complete('gone', epoch, { log: 'x' }),
        ],
      },
    });
    return node;
  };

  it('resumes the main thread’s copy, skips versions, and drops owners that are gone', () => {
    const node = resumed(epoch);
    expect(known(node, 'a')).toEqual({ web: 'one' });
    expect(known(node, 'b')).toEqual({ log: 'x' });
    expect(viewOf(node).self).toEqual({ owner: 'a', epoch, version: 1 + 2 ** 20 });
    expect(node.outputs).toContainEqual({ kind: 'catalogue-changed', owner: 'gone' });
    expect(node.member('a')?.tags.get('rg')).toBe(capabilityOf(epoch));
    node.advance(20);
    expect(catalogueSent(node, 'catalogue-deltas')[0]?.deltas).toMatchObject([
      { owner: 'a', from: 0, to: 1 + 2 ** 20, entries: [{ id: 'web' }] },
    ]);
  });

  it('keeps an epoch that was raised', () => {
    const node = resumed(epoch + 77);
    expect(viewOf(node).self.epoch).toBe(epoch + 77);
    expect(node.member('a')?.tags.get('rg')).toBe(capabilityOf(epoch + 77));
  });
});

describe('outputs of checks', () => {
  it('are asked of the owner on a stream', () => {
    const node = withPeer();
    const call = node.command({ kind: 'fetch-outputs', owner: 'b', id: 'web' });
    const [exchange] = node.exchanges();
    expect(exchange?.to).toEqual(addressOf('b'));
    const payload = codec.encodeSerf({ kind: 'check-outputs-reply', body: bytes('fine') });
    node.input({
      kind: 'exchange-replied',
      exchange: exchange?.exchange ?? 0,
      message: { kind: 'user', payload },
    });
    expect(outcome(call.result)).toEqual({ kind: 'fetch-outputs', body: bytes('fine') });
  });

  it('are not available from an owner that is unknown or does not answer', () => {
    const node = withPeer();
    const stranger = node.command({ kind: 'fetch-outputs', owner: 'x', id: 'web' });
    expect(outcome(stranger.result)).toMatchObject({ code: 'ERR_OPTION' });
    const silent = node.command({ kind: 'fetch-outputs', owner: 'b', id: 'web' });
    const exchange = node.exchanges().at(-1)?.exchange ?? 0;
    const failure = { reason: 'timeout', text: 'no reply in time' } as const;
    node.input({ kind: 'exchange-failed', exchange, failure });
    expect(outcome(silent.result)).toMatchObject({ code: 'ERR_TIMEOUT' });
  });

  it('of own services are asked of the driver, for others and for this node itself', () => {
    const node = withPeer();
    const payload = codec.encodeSerf({ kind: 'check-outputs-request', id: 'web' });
    const message = { kind: 'user', payload } as const;
    node.input({ kind: 'stream-request', stream: 5, from: addressOf('b'), message });
    expect(node.outputs).toContainEqual({ kind: 'outputs-wanted', stream: 5, id: 'web' });
    const replies = node.input({ kind: 'check-outputs', stream: 5, body: bytes('fine') });
    const reply = codec.encodeSerf({ kind: 'check-outputs-reply', body: bytes('fine') });
    expect(replies).toEqual([
      { kind: 'stream-reply', stream: 5, message: { kind: 'user', payload: reply } },
    ]);
    expect(node.input({ kind: 'check-outputs', stream: 5, body: null })).toEqual([]);
    const own = node.command({ kind: 'fetch-outputs', owner: 'a', id: 'web' });
    const wanted = node.outputs.findLast((output) => output.kind === 'outputs-wanted');
    node.input({ kind: 'check-outputs', stream: wanted?.stream ?? 0, body: null });
    expect(outcome(own.result)).toEqual({ kind: 'fetch-outputs', body: null });
  });
});

describe('engines that hear each other', () => {
  it('know each other’s services, deletions too', () => {
    const wires = new Wires(['a', 'b', 'c', 'd', 'e']);
    for (const node of wires.nodes.values()) openRegistry(node, epoch);
    wires.run(500);
    put(wires.node('a'), { web: 'one', log: 'two' });
    wires.run(300);
    put(wires.node('a'), { web: null });
    wires.run(300);
    for (const node of wires.nodes.values()) expect(known(node, 'a')).toEqual({ log: 'two' });
  });

  it('repair through digests the changes that no push has delivered', () => {
    const wires = new Wires(['a', 'b', 'c']);
    for (const node of wires.nodes.values()) openRegistry(node, epoch);
    wires.run(1_500);
    wires.passes = (_from, _to, isStream) => isStream;
    put(wires.node('a'), { web: 'one' });
    wires.run(2_000);
    expect(known(wires.node('b'), 'a')).toEqual({});
    wires.passes = () => true;
    wires.run(6_000);
    for (const node of wires.nodes.values()) expect(known(node, 'a')).toEqual({ web: 'one' });
  });

  it('bring services to others that no packet can carry', () => {
    const wires = new Wires(['a', 'b', 'c', 'd']);
    for (const node of wires.nodes.values()) openRegistry(node, epoch);
    wires.run(500);
    const all = Object.fromEntries(
      Array.from({ length: 60 }, (_, index) => [`s${index}`, 'x'.repeat(1_000)]),
    );
    put(wires.node('a'), all);
    wires.run(500);
    for (const node of wires.nodes.values()) expect(known(node, 'a')).toEqual(all);
  });

  it('agree on a node that came back with an earlier clock and nothing stored', () => {
    const wires = new Wires(['a', 'b', 'c']);
    for (const node of wires.nodes.values()) openRegistry(node, epoch);
    wires.run(500);
    put(wires.node('c'), { web: 'of the first life' });
    wires.run(1_000);
    const again = wires.add('c', 9);
    openRegistry(again, epoch - 1_000_000);
    put(again, { web: 'of the second life' });
    wires.run(6_000);
    for (const node of wires.nodes.values()) {
      expect(known(node, 'c')).toEqual({ web: 'of the second life' });
    }
    expect(viewOf(again).self.epoch).toBeGreaterThan(epoch);
  });

  it('send only digests once their catalogues agree', () => {
    const wires = new Wires(['a', 'b', 'c']);
    for (const node of wires.nodes.values()) openRegistry(node, epoch);
    put(wires.node('a'), { web: 'one' });
    wires.run(4_000);
    for (const node of wires.nodes.values()) node.clear();
    wires.run(10_000);
    for (const node of wires.nodes.values()) {
      expect(catalogueSent(node, 'catalogue-deltas')).toEqual([]);
      expect(catalogueSent(node, 'catalogue-notice')).toEqual([]);
      expect(pulls(node)).toEqual([]);
      expect(catalogueSent(node, 'catalogue-digest').length).toBeGreaterThanOrEqual(9);
    }
  });
});
