/** Which members a node keeps a tether (an idle TCP connection) to, and what it does when one closes. */

import { describe, expect, it } from 'vitest';

import { tethersAcceptedMax } from '../../../../src/core/detection/tethers.ts';
import type { Output } from '../../../../src/core/output.ts';
import type { RefusalReport } from '../../../../src/model/messages/refusal-report.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { addressOf, alive } from '../../../support/engine/messages.ts';

type Dial = Extract<Output, { kind: 'exchange' }>;

describe('tethers', () => {
  it('are dialled to the next two members on the ring once the joins have stopped', () => {
    const node = withPeers('bcde');
    expect(dialled(node)).toEqual(['b', 'c']);
    for (const dial of dials(node)) expect(dial.tether).toBeGreaterThan(0);
  });

  it('are dialled at once by a node that has none, and not again while others join', () => {
    const node = new Harness({ tethers: true, name: 'a', probeIntervalMs: 3_600_000 });
    node.hear('m', alive('m'), alive('x'));
    node.advance(200);
    expect(dialled(node)).toEqual(['m', 'x']);
    holdAll(node);
    for (const name of 'bcdefg') {
      node.hear(name, alive(name));
      node.advance(400);
    }
    expect(dialled(node)).toEqual(['m', 'x']);
    node.advance(1_500);
    expect(dialled(node)).toEqual(['m', 'x', 'b', 'c']);
  });

  it('skip for good the members that answer as a Go agent does', () => {
    const node = withPeers('bcde');
    for (const dial of dials(node)) replied(node, dial, undefined);
    node.advance(1_000);
    expect(dialled(node)).toEqual(['b', 'c', 'd', 'e']);
    for (const dial of dials(node).slice(2)) replied(node, dial, 1);
    node.advance(60 * 60_000);
    expect(dialled(node)).toHaveLength(4);
    expect(node.engine.stats().tethers).toBe(2);
  });

  it('are retried with back-off if the peer had no room', () => {
    const node = withPeers('b');
    replied(node, dials(node)[0] as Dial, 0);
    node.advance(9_000);
    expect(dialled(node)).toHaveLength(1);
    node.advance(2_000);
    replied(node, dials(node)[1] as Dial, 0);
    node.advance(18_000);
    expect(dialled(node)).toHaveLength(2);
    node.advance(3_000);
    expect(dialled(node)).toHaveLength(3);
  });

  it('are retried with back-off if the peer was unreachable', () => {
    const node = withPeers('b');
    const failure = { reason: 'timeout', text: 'no answer' } as const;
    for (const [dialledBefore, waitMs] of [9_000, 19_000].entries()) {
      const { exchange } = dials(node)[dialledBefore] as Dial;
      node.input({ kind: 'exchange-failed', exchange, failure });
      node.advance(waitMs);
      expect(dialled(node)).toHaveLength(dialledBefore + 1);
      node.advance(2_000);
      expect(dialled(node)).toHaveLength(dialledBefore + 2);
    }
  });

  it('move to a nearer neighbour before the old tether is closed', () => {
    const node = withPeers('bd');
    const [, far] = holdAll(node);
    node.hear('c', alive('c'));
    node.advance(2_000);
    expect(dialled(node)).toEqual(['b', 'd', 'c']);
    expect(released(node)).toEqual([]);
    replied(node, dials(node)[2] as Dial, 1);
    node.advance(100);
    expect(released(node)).toEqual([far]);
  });

  it('are accepted from other members up to a limit', () => {
    const node = new Harness({ tethers: true, name: 'a' });
    const names = Array.from({ length: tethersAcceptedMax + 1 }, (_, index) =>
      String.fromCodePoint(98 + index),
    );
    for (const name of names) node.hear(name, alive(name));
    const answers = names.map((name) => asked(node, name));
    expect(answers.map(({ message }) => message)).toEqual(
      names.map((_, index) => ({
        kind: 'ack',
        sequence: 7,
        payload: null,
        tethers: index < tethersAcceptedMax ? 1 : 0,
      })),
    );
    expect(answers.at(-1)?.tether).toBeUndefined();
  });

  it('are neither dialled nor held when they are turned off', () => {
    const node = new Harness({ tethers: false });
    node.hear('b', alive('b'));
    node.advance(60_000);
    expect(node.exchanges().filter(({ tether }) => tether !== undefined)).toEqual([]);
    expect(asked(node, 'b').message).toEqual({ kind: 'ack', sequence: 7, payload: null });
  });

  it('are closed when either node leaves', () => {
    const node = withPeers('bc');
    const [first, second] = holdAll(node);
    node.hear('b', { kind: 'dead', incarnation: 1, node: 'b', from: 'b' });
    expect(released(node)).toEqual([first]);
    node.command({ kind: 'leave' });
    node.advance(20_000);
    expect(released(node)).toEqual([first, second]);
  });
});

describe('a tether that closes', () => {
  it('with a close notice starts no death check', () => {
    const { node, tether } = tetheredTo('bc');
    node.input({ kind: 'tether-closed', tether, hasParted: true });
    node.advance(500);
    expect(looks(node)).toHaveLength(0);
  });

  it('makes a member fail whose port refuses twice, if another node reports the same', () => {
    const { node, tether } = tetheredTo('bc');
    node.input({ kind: 'tether-closed', tether, hasParted: false });
    refused(node);
    expect(node.sentOf('refusal-report')).toEqual([report('a', 1)]);
    node.advance(200);
    refused(node);
    expect(node.member('b')?.status).toBe('alive');
    node.hear('c', report('c', 2));
    expect(node.member('b')?.status).toBe('failed');
    expect(node.facts('node-failed')).toMatchObject([
      { name: 'b', from: 'a', cause: { kind: 'process-gone', witnesses: ['a', 'c'] } },
    ]);
    node.advance(300);
    expect(node.sentOf('dead')[0]).toEqual({ kind: 'dead', incarnation: 1, node: 'b', from: 'a' });
  });

  it('needs no second witness if there is no other member', () => {
    const { node, tether } = tetheredTo('b');
    node.input({ kind: 'tether-closed', tether, hasParted: false });
    refused(node);
    node.advance(200);
    refused(node);
    expect(node.member('b')?.status).toBe('failed');
  });

  it('leads only to a suspicion if no other node reports refused connections', () => {
    const { node, tether } = tetheredTo('bc');
    node.input({ kind: 'tether-closed', tether, hasParted: false });
    refused(node);
    node.advance(200);
    refused(node);
    node.hear('c', report('c', 1));
    for (const _ of [1, 2]) {
      node.advance(100);
      refused(node);
    }
    expect(node.member('b')?.status).toBe('alive');
    node.advance(100);
    expect(looks(node)).toHaveLength(4);
    expect(node.member('b')?.status).toBe('suspect');
    expect(node.facts('node-suspected')).toMatchObject([{ cause: { witnesses: ['a'] } }]);
  });

  it('is checked again if the first connection was dropped, because the port may be closed last', () => {
    const { node, tether } = tetheredTo('b');
    node.input({ kind: 'tether-closed', tether, hasParted: false });
    refused(node, 'closed');
    node.advance(20);
    refused(node);
    node.advance(150);
    refused(node);
    expect(node.member('b')?.status).toBe('failed');
  });

  it('is forgotten if connections are dropped twice, because a process still listens there', () => {
    const { node, tether } = tetheredTo('b');
    node.input({ kind: 'tether-closed', tether, hasParted: false });
    refused(node, 'closed');
    node.advance(20);
    refused(node, 'closed');
    node.advance(1_000);
    expect(looks(node)).toHaveLength(2);
    expect(node.member('b')?.status).toBe('alive');
  });

  it.each(['timeout', 'unreachable'] as const)('is forgotten after: %s', (reason) => {
    const { node, tether } = tetheredTo('b');
    node.input({ kind: 'tether-closed', tether, hasParted: false });
    refused(node, reason);
    node.advance(400);
    expect(looks(node)).toHaveLength(1);
    expect(node.member('b')?.status).toBe('alive');
  });

  it('is forgotten when the node answers a ping, whatever its port does', () => {
    const { node, tether } = tetheredTo('b');
    node.input({ kind: 'tether-closed', tether, hasParted: false });
    refused(node);
    const sequence = node.sentOf('ping').at(-1)?.sequence ?? 0;
    node.hear('b', { kind: 'ack', sequence, payload: null });
    node.advance(400);
    expect(looks(node)).toHaveLength(1);
    expect(node.member('b')?.status).toBe('alive');
  });

  it('is forgotten when the ack of the first ping arrives after the second ping', () => {
    const { node, tether } = tetheredTo('b');
    node.input({ kind: 'tether-closed', tether, hasParted: false });
    const sequence = node.sentOf('ping').at(-1)?.sequence ?? 0;
    refused(node);
    node.advance(400, () => looks(node).length === 2);
    node.hear('b', { kind: 'ack', sequence, payload: null });
    refused(node);
    expect(node.member('b')?.status).toBe('alive');
  });

  it('is checked again after a pause of this process, and when the member has sent something since', () => {
    const { node, tether } = tetheredTo('b');
    node.input({ kind: 'tether-closed', tether, hasParted: false });
    refused(node);
    node.input({ kind: 'paused', forMs: 1_000 });
    expect(looks(node)).toHaveLength(2);
    refused(node);
    node.advance(200);
    node.hear('b', alive('b', 2));
    refused(node);
    expect(looks(node)).toHaveLength(4);
    expect(node.member('b')?.status).toBe('alive');
  });
});

describe('a report of refusals', () => {
  it('makes a node check for itself, and answer the sender', () => {
    const { node } = tetheredTo('bc');
    node.hear('c', report('c', 2));
    expect(node.member('b')?.status).toBe('alive');
    refused(node);
    node.advance(200);
    refused(node);
    expect(node.member('b')?.status).toBe('failed');
    expect(node.sentOf('refusal-report')).toEqual([report('a', 1), report('a', 2)]);
  });

  it('is dropped if it comes from somebody without a tether, or too often', () => {
    const { node } = tetheredTo('bc');
    node.hear('d', report('d', 2));
    expect(looks(node)).toHaveLength(0);
    expect(node.engine.stats().drops['not-allowed']).toBe(1);
    for (let count = 0; count < 40; count += 1) {
      node.hear('c', report('c', 2));
      refused(node, 'closed');
    }
    expect(looks(node)).toHaveLength(32);
    expect(node.engine.stats().drops.overload).toBe(8);
  });
});

/** A node `a` that has heard of these, and dialled whom it wants to hold. */
function withPeers(names: string): Harness {
  const node = new Harness({ tethers: true, probeIntervalMs: 3_600_000 });
  for (const name of names) node.hear(name, alive(name));
  node.advance(2_500, () => node.exchanges().length > 0);
  return node;
}

/** A node that holds a tether with each of these, and the number of the one with `b`. */
function tetheredTo(names: string): { readonly node: Harness; readonly tether: number } {
  const node = withPeers(names);
  const [tether = 0] = holdAll(node);
  node.advance(100);
  node.clear();
  return { node, tether };
}

function holdAll(node: Harness): readonly number[] {
  return dials(node).map((dial) => {
    replied(node, dial, 1);
    return dial.tether ?? 0;
  });
}

function replied(node: Harness, { exchange }: Dial, tethers: number | undefined): void {
  const ack = { kind: 'ack', sequence: 1, payload: null } as const;
  const message = tethers === undefined ? ack : { ...ack, tethers };
  node.input({ kind: 'exchange-replied', exchange, message });
}

/** What the node answers to one that wants to be held. */
function asked(node: Harness, from: string): Extract<Output, { kind: 'stream-reply' }> {
  const outputs = node.input({
    kind: 'stream-request',
    stream: 1,
    from: addressOf(from),
    message: {
      kind: 'ping',
      sequence: 7,
      node: 'a',
      sourceAddress: new Uint8Array(0),
      sourcePort: 0,
      sourceNode: from,
      tethers: 1,
    },
  });
  const reply = outputs.find((output) => output.kind === 'stream-reply');
  if (reply === undefined) throw new Error('nothing was answered');
  return reply;
}

/** The connections by which it asked others to hold them. */
function dials(node: Harness): readonly Dial[] {
  return node.exchanges().filter(({ tether }) => tether !== undefined);
}

function dialled(node: Harness): readonly string[] {
  return dials(node).flatMap(({ request }) => (request.kind === 'ping' ? [request.node] : []));
}

function released(node: Harness): readonly number[] {
  return node.outputs.flatMap((output) =>
    output.kind === 'release-tether' ? [output.tether] : [],
  );
}

/** The connections by which the node looked whether `b` lives. */
function looks(node: Harness): readonly Dial[] {
  return node
    .exchanges()
    .filter(({ request, tether }) => request.kind === 'ping' && tether === undefined);
}

/** The last look comes to this. */
function refused(
  node: Harness,
  reason: 'refused' | 'timeout' | 'closed' | 'unreachable' = 'refused',
): void {
  const exchange = looks(node).at(-1)?.exchange ?? 0;
  node.input({ kind: 'exchange-failed', exchange, failure: { reason, text: reason } });
}

function report(from: string, refusals: number): RefusalReport {
  return { kind: 'refusal-report', from, node: 'b', refusals };
}
