/** When a node counts its catalogue as complete, and how it gets changes while UDP is blocked. */

import { describe, expect, it } from 'vitest';

import type { CatalogueDeltas } from '../../../../src/model/messages/catalogue-message.ts';
import { codec } from '../../../../src/wire/codec.ts';
import { Harness } from '../../../support/engine/harness.ts';
import type { Call } from '../../../support/engine/harness.ts';
import { addressOf, alive } from '../../../support/engine/messages.ts';
import {
  Wires,
  capable,
  complete,
  deltas,
  epoch,
  known,
  openRegistry,
  pulls,
  put,
  viewOf,
} from './wires.ts';

const quiet = { probeIntervalMs: 1e9 };

function isAnswered({ result }: Call): boolean {
  return result !== undefined;
}

/** A node that has just met these peers, and waits for their services. */
function waiting(...peers: readonly string[]) {
  const node = new Harness(quiet);
  for (const peer of peers) node.hear(peer, capable(peer, epoch));
  openRegistry(node, epoch);
  const command = node.command({ kind: 'sync-catalogue' });
  const ended = new Set<number>();
  /** Takes the oldest open pull. */
  const next = () => {
    const exchange = pulls(node).find((pull) => !ended.has(pull.exchange))?.exchange;
    if (exchange === undefined) throw new Error('no pull is open');
    ended.add(exchange);
    const { ip } = node.exchanges().find((one) => one.exchange === exchange)?.to ?? {};
    const peer = peers.find((name) => addressOf(name).ip === ip) ?? '';
    return {
      peer,
      answer: (message: CatalogueDeltas) => {
        const payload = codec.encodeSerf(message);
        node.input({ kind: 'exchange-replied', exchange, message: { kind: 'user', payload } });
      },
      refuse: () => {
        node.input({ kind: 'exchange-failed', exchange, failure: { reason: 'refused', text: '' } });
      },
    };
  };
  return { node, next, isDone: () => isAnswered(command) };
}

describe('a node that catches up', () => {
  it('has nothing to wait for where no other member has a registry', () => {
    const node = new Harness(quiet);
    node.hear('b', alive('b', 1));
    openRegistry(node, epoch);
    expect(isAnswered(node.command({ kind: 'sync-catalogue' }))).toBe(true);
  });

  it('asks at once, and needs only one answer from a peer that is complete', () => {
    const { node, next, isDone } = waiting('b', 'c', 'd');
    expect(isDone()).toBe(false);
    next().answer({ ...deltas(complete('c', epoch, { web: '1' })), unsure: [] });
    expect([isDone(), known(node, 'c')]).toEqual([true, { web: '1' }]);
    expect(isAnswered(node.command({ kind: 'sync-catalogue' }))).toBe(true);
  });

  it('asks the owner itself for the services that the peer lacks', () => {
    const { next, isDone } = waiting('b', 'c', 'd');
    const first = next();
    const owner = first.peer === 'b' ? 'c' : 'b';
    first.answer({ ...deltas(), unsure: [owner] });
    const second = next();
    expect([isDone(), second.peer]).toEqual([false, owner]);
    second.answer({ ...deltas(), unsure: [] });
    expect(isDone()).toBe(true);
  });

  it('asks another peer while the first one hangs', () => {
    const { node, next, isDone } = waiting('b', 'c');
    const hanging = next();
    node.advance(700);
    const other = next();
    expect(other.peer).not.toBe(hanging.peer);
    other.answer({ ...deltas(), unsure: [] });
    expect(isDone()).toBe(true);
  });

  it('gives up on a peer that refuses three times, fails, or stays silent for as long as a stream may take', () => {
    const refusing = waiting('b');
    for (let count = 0; count < 3; count += 1) {
      expect(refusing.isDone()).toBe(false);
      refusing.next().refuse();
      refusing.node.advance(200);
    }
    expect(refusing.isDone()).toBe(true);

    const failing = waiting('b');
    failing.node.hearAndVerify('c', { kind: 'dead', node: 'b', incarnation: 1, from: 'c' });
    failing.node.advance(200);
    expect(failing.isDone()).toBe(true);

    const silent = waiting('b');
    silent.node.advance(9_900);
    expect(silent.isDone()).toBe(false);
    silent.node.advance(300);
    expect(silent.isDone()).toBe(true);
  });

  it('is not misled by other newcomers, which know no more than it does', () => {
    const newcomers = ['b', 'c', 'd', 'e', 'f'];
    const wires = new Wires(['a'], quiet);
    wires.passes = (_from, _to, isStream) => isStream;
    openRegistry(wires.node('a'), epoch);
    put(wires.node('a'), { web: '1' });
    const nodes = newcomers.map((name, seed) => wires.add(name, seed + 1, quiet));
    for (const node of nodes) {
      openRegistry(node, epoch);
      for (const name of newcomers)
        if (wires.node(name) !== node) node.hear(name, capable(name, epoch, 2));
    }
    const waits = new Map(nodes.map((node) => [node, node.command({ kind: 'sync-catalogue' })]));
    for (let ms = 0; ms < 100; ms += 1) {
      wires.run(1);
      for (const [node, command] of waits) {
        if (!isAnswered(command)) continue;
        expect(known(node, 'a')).toEqual({ web: '1' });
        waits.delete(node);
      }
    }
    expect(waits.size).toBe(0);
  });
});

describe('a burst of large services', () => {
  it('is pulled in a few pieces, however many changes it has', () => {
    const wires = new Wires(['a', 'b', 'c', 'd'], quiet);
    for (const node of wires.nodes.values()) openRegistry(node, epoch);
    wires.run(300);
    const before = viewOf(wires.node('d')).stats().pulls;
    for (let number = 0; number < 100; number += 1) {
      put(wires.node('a'), { [`s${number}`]: 'x'.repeat(2_000) });
      wires.run(10);
    }
    wires.run(700);
    expect(Object.keys(known(wires.node('d'), 'a'))).toHaveLength(100);
    expect(viewOf(wires.node('d')).stats().pulls - before).toBeLessThanOrEqual(5);
  });
});

describe('a change on a network that blocks packets', () => {
  function settled(names: readonly string[], pushPullIntervalMs: number): Wires {
    const wires = new Wires(names, { ...quiet, gossipIntervalMs: 20, pushPullIntervalMs });
    for (const name of names) openRegistry(wires.node(name), epoch);
    put(wires.node('a'), { old: '1' });
    wires.run(300);
    return wires;
  }

  it('travels on streams, before the next push/pull', () => {
    const wires = settled(['a', 'b'], 1e9);
    wires.passes = (_from, _to, isStream) => isStream;
    put(wires.node('a'), { old: null, new: '2' });
    wires.run(1_300);
    expect(known(wires.node('b'), 'a')).toEqual({ new: '2' });
  });

  it('crosses on streams between two groups that exchange no packets', () => {
    const wires = settled(['a', 'b', 'c', 'd'], 500);
    wires.passes = (from, to, isStream) => isStream || from < 'c' === to < 'c';
    put(wires.node('a'), { old: null, new: '2' });
    wires.run(1_500);
    for (const name of ['c', 'd']) expect(known(wires.node(name), 'a')).toEqual({ new: '2' });
  });

  it('opens no stream where packets do pass', () => {
    const wires = settled(['a', 'b'], 500);
    const before = viewOf(wires.node('b')).stats().pulls;
    wires.run(2_000);
    expect(viewOf(wires.node('b')).stats().pulls).toBe(before);
  });
});
