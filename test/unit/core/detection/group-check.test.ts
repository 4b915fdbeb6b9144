/** How a node detects that several of its successors on the ring have died together. */

import { describe, expect, it } from 'vitest';

import { searchMs } from '../../../../src/core/detection/group-reconnects.ts';
import { groupMax } from '../../../../src/core/detection/live-peers.ts';
import { recentMs } from '../../../../src/core/detection/recent-deaths.ts';
import type { EngineOptions } from '../../../../src/core/options.ts';
import type { Output } from '../../../../src/core/output.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { addressOf, alive } from '../../../support/engine/messages.ts';

/** `walled` refuses the node's connections, but answers relays. `vanished` answers nothing. */
type Conduct = 'well' | 'serf' | 'ended' | 'walled' | 'vanished' | 'tcp-only';

const peers = ['b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j'];

/** The node `a`, which has tethers to `b` and `c`, among members whose answers the test decides. */
class Fixture {
  readonly node: Harness;
  readonly #conducts = new Map<string, Conduct>();
  readonly #tethers = new Map<string, number>();
  readonly #seen = { exchanges: 0, pings: 0, relayed: 0 };

  constructor(options: Partial<EngineOptions> = {}) {
    this.node = new Harness({ tethers: true, probeIntervalMs: 3_600_000, ...options });
    for (const name of peers) this.node.hear(name, alive(name));
    this.run(2_000);
  }

  get failed(): string {
    return peers.filter((name) => this.node.member(name)?.status === 'failed').join('');
  }

  set(names: string, conduct: Conduct): this {
    for (const name of names) this.#conducts.set(name, conduct);
    return this;
  }

  end(names: string, isClean = true): this {
    for (const name of names) {
      const tether = this.#tethers.get(name);
      if (tether) this.node.input({ kind: 'tether-closed', tether, hasParted: false, isClean });
    }
    return this.set(names, 'ended');
  }

  /** Another node has seen these members end. */
  hearOf(names: string): this {
    for (const node of names)
      this.node.hear('j', { kind: 'dead', incarnation: 1, node, from: 'z' });
    return this.set(names, 'ended');
  }

  run(forMs: number): this {
    const { node } = this;
    const ack = (from: string, sequence: number) =>
      node.hear(from, { kind: 'ack', sequence, payload: null });
    for (let ms = 0; ms < forMs; ms += 50) {
      for (const dial of this.#unseen('exchanges', node.exchanges())) this.#answer(dial);
      for (const { node: name, sequence } of this.#unseen('pings', node.sentOf('ping'))) {
        if (['well', 'serf'].includes(this.#conductOf(name))) ack(name, sequence);
      }
      for (const ping of this.#unseen('relayed', node.sentOf('indirect-ping'))) {
        if (this.#conductOf(ping.node) === 'walled') ack('j', ping.sequence);
      }
      node.advance(50);
    }
    return this;
  }

  #unseen<T>(kind: 'exchanges' | 'pings' | 'relayed', all: readonly T[]): T[] {
    const unseen = all.slice(this.#seen[kind]);
    this.#seen[kind] = all.length;
    return unseen;
  }

  #conductOf(name: string): Conduct {
    return this.#conducts.get(name) ?? 'well';
  }

  #answer({ exchange, request, tether }: Extract<Output, { kind: 'exchange' }>): void {
    if (request.kind !== 'ping') return;
    const conduct = this.#conductOf(request.node);
    if (['ended', 'walled', 'vanished'].includes(conduct)) {
      const reason = conduct === 'vanished' ? 'timeout' : 'refused';
      this.node.input({ kind: 'exchange-failed', exchange, failure: { reason, text: reason } });
      return;
    }
    const isHeld = tether !== undefined && conduct !== 'serf';
    if (isHeld) this.#tethers.set(request.node, tether);
    const ack = { kind: 'ack', sequence: request.sequence, payload: null } as const;
    const message = isHeld ? { ...ack, tethers: 1 } : ack;
    this.node.input({ kind: 'exchange-replied', exchange, message });
  }
}

describe('a node whose tethers have ended', () => {
  const group = (fixture = new Fixture()) => fixture.end('bcde').hearOf('fg');
  const askedAbout = (name: string, { node }: Fixture) =>
    node.sentOf('indirect-ping').filter((ping) => ping.node === name).length;

  it('declares the following members failed within a second, up to the first that answers', () => {
    expect(group().end('i').run(1_000).failed).toBe('bcdefg');
  });

  it('asks no relay after a single death', () => {
    expect(askedAbout('b', new Fixture().end('b').run(150))).toBe(0);
  });

  it('checks no group if the tethers were reset, as a firewall does', () => {
    expect(new Fixture().end('bcdefg', false).hearOf('hi').run(3_000).failed).toBe('bchi');
  });

  it('keeps members that may only be cut off, until two later ones are seen to end', () => {
    const fixture = new Fixture().set('g', 'walled').end('bcdef').hearOf('hi').run(4_000);
    expect(fixture.failed).toBe('bchi');
    expect(fixture.hearOf('ef').run(1_000).failed).toBe('bcdefhi');
  });

  it.each(['g', 'eg'])('keeps members whose tethers may lead past the deaths of %s', (names) => {
    expect(new Fixture().end('bcdef').hearOf(names).run(4_000).failed).toBe(`bc${names}`);
  });

  it('keeps a group if only deaths in its middle were seen, as behind a one-way firewall', () => {
    expect(new Fixture().end('bcdg').hearOf('ef').run(4_000).failed).toBe('bcef');
  });

  it('does not take the failure of a suspect for the end of a group', () => {
    const fixture = new Fixture();
    fixture.node.hear('j', { kind: 'suspect', incarnation: 1, node: 'f', from: 'j' });
    expect(group(fixture).run(3_000).failed).toBe('bcfg');
  });

  it('keeps the members that a relay reaches', () => {
    expect(group().set('de', 'walled').run(3_000).failed).toBe('bcfg');
  });

  it('keeps a member that is silent but does not refuse', () => {
    expect(group().set('d', 'vanished').run(3_000).failed).toBe('bcefg');
  });

  it('keeps a member that answered its last probe only by TCP', () => {
    const fixture = new Fixture({ probeIntervalMs: 1_000 }).set('d', 'tcp-only').run(14_000);
    expect(group(fixture).run(1_000).failed).toBe('bcefg');
  });

  it('stops checking a member that has announced its restart', () => {
    const fixture = group().run(300).set('e', 'vanished');
    fixture.node.hear('e', alive('e', 2));
    const asked = askedAbout('e', fixture);
    expect(askedAbout('e', fixture.run(300))).toBe(asked);
  });

  it('discards the refusals from before a pause of its own process', () => {
    const fixture = group().run(600).set('e', 'vanished');
    fixture.node.input({ kind: 'paused', forMs: 1_000 });
    expect(fixture.run(1_000).failed).toBe('bcdfg');
  });

  it('finds members that end just after they have answered', () => {
    expect(group(new Fixture().end('bc').run(50)).run(1_500).failed).toBe('bcdefg');
  });

  it('checks once more if the members of a check have failed by other means', () => {
    const fixture = new Fixture().end('bc').hearOf('bc').run(50).end('de').hearOf('fg');
    expect(askedAbout('d', fixture.run(250))).toBeGreaterThan(0);
  });

  it('finds the members behind a Serf agent', () => {
    expect(group().set('d', 'serf').run(3_000).failed).toBe('bcefg');
  });

  it('checks a member itself if the node that asked for the check ends too', () => {
    const fixture = new Fixture().hearOf('efghij').run(50).end('d');
    fixture.node.hear('c', { kind: 'refusal-report', from: 'c', node: 'd', refusals: 1 });
    expect(fixture.end('bc').run(700).failed).toBe('bcdefghij');
  });

  it('waits for no witness that has failed', () => {
    const fixture = new Fixture().end('c');
    fixture.node.hear('b', { kind: 'refusal-report', from: 'b', node: 'c', refusals: 1 });
    fixture.hearOf('b').run(200);
    expect(fixture.failed).toBe('bc');
  });

  it('checks again if a request for a tether is refused soon afterwards', () => {
    const fixture = group().set('de', 'walled').run(3_000).end('de');
    fixture.node.hear('j', alive('d', 2), alive('k'));
    expect(fixture.run(3_000).failed).toBe('bcdefg');
  });

  it('stops checking ten seconds after the last death that it has seen', () => {
    const fixture = new Fixture().end('bcde').run(recentMs + 2_000);
    const asked = askedAbout('d', fixture);
    fixture.node.hear('j', alive('d', 2), alive('k'));
    expect(askedAbout('d', fixture.run(3_000))).toBe(asked);
  });
});

describe('a node that has declared a group failed', () => {
  const declared = (options = {}) =>
    new Fixture({ gossipNodes: 0, ...options }).end('bcde').hearOf('fg').run(3_000);
  /** The members of the group's middle that get a ping in this time. */
  const pinged = (fixture: Fixture, forMs: number): string[] => {
    const before = fixture.node.sentOf('ping').length;
    const pings = fixture.run(forMs).node.sentOf('ping').slice(before);
    return pings.map(({ node }) => node).filter((name) => 'de'.includes(name));
  };
  const pushPulls = ({ node }: Fixture) =>
    node.exchanges().flatMap(({ to, request }) => (request.kind === 'push-pull' ? to.ip : []));

  it('pings the members whose death nobody saw, in turn and four times a second, and then gives up', () => {
    const fixture = declared();
    expect(pinged(fixture, 1_000).toSorted().join('')).toBe('ddee');
    fixture.run(searchMs);
    expect(pinged(fixture, 3_000)).toEqual([]);
  });

  it('exchanges its state with one of them once, when it answers', () => {
    const fixture = declared();
    expect(pushPulls(fixture)).not.toContain(addressOf('e').ip);
    const { ip } = addressOf('e');
    expect(pushPulls(fixture.set('e', 'well').run(2_000)).filter((one) => one === ip)).toEqual([
      ip,
    ]);
  });

  it.each([
    [2_000_000, 0],
    [120_000, 2],
    [15_000, 8],
  ])('with a reconnect interval of %i ms, sends %i pings in 2 s', (reconnectIntervalMs, count) => {
    expect(pinged(declared({ reconnectIntervalMs }), 2_000)).toHaveLength(count);
  });

  it('pings neither one that has been removed, nor an address that a live member has taken over', () => {
    const fixture = declared();
    fixture.node.hear('j', { kind: 'leave-intent', time: 9, node: 'd', prune: false });
    fixture.node.hear('j', { ...alive('e'), node: 'k' });
    expect(pinged(fixture, 2_000)).toEqual([]);
  });

  it('pings the members of a later group too', () => {
    const fixture = declared().run(searchMs).set('bcdefg', 'well');
    for (const name of 'bcdefg') fixture.node.hear(name, alive(name, 2));
    fixture.run(3_000).end('bcde');
    for (const node of 'fg')
      fixture.node.hear('j', { kind: 'dead', incarnation: 2, node, from: 'z' });
    expect(pinged(fixture.set('fg', 'ended').run(3_000), 1_000)).toHaveLength(4);
  });

  it('pings none of them after it has left', () => {
    const fixture = declared();
    fixture.node.command({ kind: 'leave' });
    expect(pinged(fixture, 2_000)).toEqual([]);
  });
});

describe('the verdicts on dead processes', () => {
  const withoutGossip = () => new Fixture({ gossipNodes: 0 });
  const sentToLast = (fixture: Fixture): string => {
    const dead = fixture
      .run(1_000)
      .node.sent.flatMap(({ to, message }) =>
        to.ip === addressOf('j').ip && message.kind === 'dead' ? [message.node] : [],
      );
    return [...new Set(dead)].toSorted().join('');
  };

  it("go directly to the other members, with other nodes' verdicts", () => {
    expect(sentToLast(withoutGossip().end('bc').hearOf('f'))).toBe('bcf');
  });

  it('are left to gossip if there is only one', () => {
    const fixture = withoutGossip().end('b').hearOf('b');
    expect([sentToLast(fixture), fixture.failed]).toEqual(['', 'b']);
  });

  it('are left to gossip by a node that has seen no process end', () => {
    expect(sentToLast(withoutGossip().hearOf('def'))).toBe('');
  });

  it('are not passed on for other nodes in a large cluster', () => {
    const fixture = withoutGossip();
    for (let at = 0; at < 2 * groupMax; at += 1) fixture.node.hear('j', alive(`j${at}`));
    expect(sentToLast(fixture.end('bc').run(2_000).hearOf('g'))).toBe('bc');
  });

  it('are no longer sent after ten seconds', () => {
    expect(sentToLast(withoutGossip().hearOf('f').run(recentMs).end('bc'))).toBe('bc');
  });

  it('are no longer sent once the member has returned', () => {
    const fixture = withoutGossip().hearOf('f').run(1_000).set('f', 'well');
    fixture.node.hear('f', alive('f', 2));
    expect(sentToLast(fixture.end('bc'))).toBe('bc');
  });
});
