/** What a node does when the members that follow it may have ended together. */

import { describe, expect, it } from 'vitest';

import { recentMs } from '../../../../src/core/detection/recent-deaths.ts';
import type { EngineOptions } from '../../../../src/core/options.ts';
import type { Output } from '../../../../src/core/output.ts';
import { addressOf, alive, Harness } from '../harness.ts';

/** `walled` refuses the node's connections, but answers relays. `vanished` answers nothing. */
type Conduct = 'well' | 'serf' | 'ended' | 'walled' | 'vanished' | 'tcp-only';

const peers = ['b', 'c', 'd', 'e', 'f', 'g', 'h'];

/** The node `a`, which has tethers to `b` and `c`, among members whose answers the test decides. */
class Scene {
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
        if (this.#conductOf(ping.node) === 'walled') ack('h', ping.sequence);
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
  it('declares the following members failed within a second, up to the first that answers', () => {
    expect(new Scene().end('bcdeh').run(1_000).failed).toBe('bcde');
  });

  it('asks no relay after a single death', () => {
    expect(new Scene().end('b').run(150).node.sentOf('indirect-ping')).toEqual([]);
  });

  it('checks no group if the tethers were reset, as a firewall does', () => {
    expect(new Scene().end('bcdefgh', false).run(3_000).failed).toBe('bc');
  });

  it('keeps the members that a relay reaches', () => {
    expect(new Scene().set('ef', 'walled').end('bcd').run(3_000).failed).toBe('bcd');
  });

  it('keeps a member that is silent but does not refuse', () => {
    expect(new Scene().set('d', 'vanished').end('bce').run(3_000).failed).toBe('bce');
  });

  it('keeps the members that answered their last probe only by TCP', () => {
    const scene = new Scene({ probeIntervalMs: 1_000 }).set('de', 'tcp-only').run(14_000);
    expect(scene.end('bcdef').run(1_000).failed).toBe('bcf');
  });

  it('keeps a member that announces its restart after its last refusal', () => {
    const scene = new Scene().end('bcde').run(600).set('e', 'well');
    scene.node.hear('e', alive('e', 2));
    expect(scene.run(1_000).failed).toBe('bcd');
  });

  it('starts the check again after a pause of its own process', () => {
    const scene = new Scene().end('bcde').run(600).set('e', 'well');
    scene.node.input({ kind: 'paused', forMs: 1_000 });
    expect(scene.run(1_000).failed).toBe('bcd');
  });

  it('finds members that end just after they have answered', () => {
    const scene = new Scene().end('bc').run(50).end('defg');
    expect(scene.run(1_500).failed).toBe('bcdefg');
  });

  it('finds the members behind a Serf agent', () => {
    expect(new Scene().set('d', 'serf').end('bcef').run(3_000).failed).toBe('bcef');
  });

  it('checks again if a request for a tether is refused soon afterwards', () => {
    const scene = new Scene().set('de', 'walled').end('bc').run(3_000).end('de');
    scene.node.hear('f', alive('d', 2), alive('i'));
    expect(scene.run(3_000).failed).toBe('bcde');
  });

  it('stops checking a member that has announced its restart', () => {
    const scene = new Scene().end('bcde').run(300).set('e', 'vanished');
    scene.node.hear('e', alive('e', 2));
    const asked = () =>
      scene.node.sentOf('indirect-ping').filter(({ node }) => node === 'e').length;
    const before = asked();
    scene.run(300);
    expect(asked()).toBe(before);
  });

  it('takes a refused tether for no sign of death ten seconds later', () => {
    const scene = new Scene()
      .set('de', 'walled')
      .end('bc')
      .run(recentMs + 1_000);
    const asked = scene.node.sentOf('indirect-ping').length;
    scene.node.hear('d', alive('d', 2), alive('i'));
    expect(scene.run(3_000).node.sentOf('indirect-ping')).toHaveLength(asked);
  });
});

describe('the verdicts on dead processes', () => {
  const withoutGossip = () => new Scene({ gossipNodes: 0 });
  const sentTo = (name: string, { node }: Scene): string => {
    const dead = node.sent.flatMap(({ to, message }) =>
      to.ip === addressOf(name).ip && message.kind === 'dead' ? [message.node] : [],
    );
    return [...new Set(dead)].toSorted().join('');
  };
  const hearOf = (names: string, scene: Scene): Scene => {
    for (const node of names)
      scene.node.hear('g', { kind: 'dead', incarnation: 1, node, from: 'g' });
    return scene.set(names, 'ended').run(1_000);
  };

  it("go directly to the other members, with other nodes' verdicts", () => {
    expect(sentTo('h', hearOf('f', withoutGossip().end('bcd')))).toBe('bcdf');
  });

  it('are left to gossip if they are few', () => {
    expect(sentTo('h', withoutGossip().end('bc').run(3_000))).toBe('');
  });

  it('are left to gossip by a node that has seen no process end', () => {
    expect(sentTo('h', hearOf('def', withoutGossip()))).toBe('');
  });

  it('are no longer sent after ten seconds', () => {
    const scene = hearOf('f', withoutGossip()).run(recentMs);
    expect(sentTo('h', scene.end('bcd').run(1_000))).toBe('bcd');
  });

  it('are no longer sent once the member has returned', () => {
    const scene = hearOf('f', withoutGossip()).set('f', 'well');
    scene.node.hear('f', alive('f', 2));
    expect(sentTo('h', scene.end('bcd').run(1_000))).toBe('bcd');
  });
});
