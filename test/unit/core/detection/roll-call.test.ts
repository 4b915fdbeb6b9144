/** When one engine calls the roll, whom it asks, and what it concludes from the answers. */

import { describe, expect, it } from 'vitest';
import { rollCallMembersMax } from '../../../../src/core/detection/roll-call.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { addressOf, alive } from '../../../support/engine/messages.ts';

const relays = ['b', 'c', 'd'];
/** The shortest suspicion timeout among up to ten members. */
const shortestMs = 4_000;

const suspect = (node: string) => ({ kind: 'suspect', node, incarnation: 1, from: 'b' }) as const;
const many = (count: number) => Array.from({ length: count }, (_, at) => `m${at}`);

/** A node whose peers answer as the fields say. */
class Fixture {
  readonly node = new Harness();
  /** The members that answer the node's pings. */
  present: readonly string[];
  /** The relays that send a nack, and after how long. */
  nacking: readonly string[] = relays;
  nackMs = 400;
  /** The members that only the relays reach. */
  hidden: readonly string[] = [];
  readonly sent: (Harness['sent'][number] & { at: number })[] = [];
  readonly failures: ReturnType<typeof this.node.facts<'node-failed'>> = [];
  #nacks: { at: number; relay: string; sequence: number }[] = [];

  constructor(silent: readonly string[], present: readonly string[] = relays) {
    this.present = present;
    this.node.hear('b', ...[...present, ...silent].map((name) => alive(name)));
  }

  run(ms: number, until = () => false): void {
    const { node } = this;
    for (const end = node.now + ms; node.now < end && !until();) {
      node.advance(10);
      const { sent, now } = node;
      this.failures.push(...node.facts('node-failed'));
      node.clear();
      for (const { to, message } of sent) {
        this.sent.push({ to, message, at: now });
        if (message.kind !== 'ping' && message.kind !== 'indirect-ping') continue;
        const { sequence } = message;
        const relay = this.nacking.find((name) => addressOf(name).ip === to.ip);
        if ((message.kind === 'ping' ? this.present : this.hidden).includes(message.node))
          node.hear(message.node, { kind: 'ack', sequence, payload: null });
        else if (message.kind === 'indirect-ping' && relay !== undefined)
          this.#nacks.push({ at: now + this.nackMs, relay, sequence });
      }
      for (const { relay, sequence } of this.#nacks.filter(({ at }) => at === now))
        node.hear(relay, { kind: 'nack', sequence });
    }
  }

  /** The node hears `rumours` just before its own probe of one more member fails. That member then leaves. */
  failProbe(...rumours: readonly ReturnType<typeof suspect>[]): void {
    const { node, present, nacking, nackMs } = this;
    const all = [...node.engine.members.keys()];
    Object.assign(this, { present: all, nacking: all, nackMs: 400 });
    node.hear('b', alive('v'));
    this.run(500_000, () => this.count('indirect-ping', 'v') > 0);
    this.run(450);
    Object.assign(this, { present, nacking, nackMs });
    this.sent.length = 0;
    if (rumours.length > 0) node.hear('b', ...rumours);
    this.run(100, () => node.member('v')?.status === 'suspect');
    node.hear('v', { kind: 'dead', node: 'v', from: 'v', incarnation: 1 });
    const others = this.sent.filter(({ message }) => Reflect.get(message, 'node') !== 'v');
    this.sent.splice(0, Infinity, ...others);
  }

  /** The number of members in each burst of pings that is larger than a regular probe and two verifications. */
  get bursts(): number[] {
    const times = this.sent.filter(({ message }) => message.kind === 'ping').map(({ at }) => at);
    const counts = [...new Set(times)].map((time) => times.filter((at) => at === time).length);
    return counts.filter((count) => count > 3);
  }

  get failed(): string[] {
    return this.failures.map(({ name }) => name).toSorted();
  }

  count(kind: string, about: string, to?: string): number {
    return this.sent.filter(
      (sent) =>
        sent.message.kind === kind &&
        Reflect.get(sent.message, 'node') === about &&
        (to === undefined || sent.to.ip === addressOf(to).ip),
    ).length;
  }
}

/** Four members are silent, two of them are suspected, and the roll call has just begun. */
function called(changes: Partial<Fixture> = {}): Fixture {
  const fixture = Object.assign(new Fixture(['w', 'x', 'y', 'z']), changes);
  fixture.failProbe(suspect('w'), suspect('x'));
  return fixture;
}

describe('the members that miss a roll call', () => {
  it.each([
    ['all relays send a nack', {}, relays],
    ['most relays send a nack', { nacking: ['b', 'c'] }, ['b', 'c']],
    ['the nacks come as late as those of Serf agents', { nackMs: 520 }, relays],
  ])('fail after the shortest timeout if %s', (_, changes, nackedBy) => {
    const fixture = called(changes);
    fixture.run(1_000 + shortestMs);
    expect(fixture.failed).toEqual([]);
    fixture.run(200);
    expect(fixture.failed).toEqual(['w', 'x', 'y', 'z']);
    for (const { cause } of fixture.failures)
      expect(Reflect.get(cause, 'nackedBy').toSorted()).toEqual(nackedBy);
    expect(fixture.node.engine.stats().measures.suspicionsUnconfirmed).toBe(0);
  });

  it.each([
    ['nobody answers', { present: [], nacking: [] }],
    ['most relays are silent', { nacking: ['b'] }],
    ['a relay reaches them', { hidden: ['w', 'x', 'y', 'z'] }],
  ])('keep a long timeout if %s', (_, changes) => {
    const fixture = called(changes);
    fixture.run(2 * shortestMs);
    expect(fixture.failed).toEqual([]);
  });

  it.each([
    ['during the probes', 700],
    ['after the probes', 1_500],
  ])('keep a long timeout if this process was paused %s', (_, afterMs) => {
    const fixture = called();
    fixture.run(afterMs);
    fixture.node.input({ kind: 'paused', forMs: 1_000 });
    fixture.run(shortestMs + 1_000);
    expect(fixture.failed).toEqual([]);
  });

  it('are not suspected if they answer the second ping, or announce themselves', () => {
    const fixture = called();
    fixture.present = [...relays, 'y'];
    fixture.run(700);
    fixture.node.hear('b', alive('z', 2));
    fixture.run(700);
    expect(['y', 'z'].map((name) => fixture.node.member(name)?.status)).toEqual(['alive', 'alive']);
  });

  it('get a whole new timeout if they answer, but their refutation is lost', () => {
    const fixture = called();
    fixture.run(1_200);
    fixture.present = [...relays, 'w', 'x', 'y', 'z'];
    fixture.run(2 * shortestMs);
    expect(fixture.failed).toEqual([]);
    expect(fixture.count('ping', 'y')).toBeLessThan(10);
  });

  it('get their accusation with each ping, and then again and again until they refute', () => {
    const fixture = called();
    const [ping, next] = fixture.sent.filter(({ to }) => to.ip === addressOf('w').ip).slice(-2);
    expect([ping?.message.kind, next?.message]).toEqual(['ping', { ...suspect('w'), from: 'a' }]);
    fixture.run(1_200);
    fixture.node.hear('z', alive('z', 2));
    fixture.present = [...relays, 'z'];
    fixture.sent.length = 0;
    fixture.run(shortestMs);
    // Six repeats and two verifications. Gossip and regular probes can add some.
    expect(fixture.count('suspect', 'y', 'y')).toBeGreaterThanOrEqual(8);
    expect(fixture.count('suspect', 'z', 'z')).toBe(0);
  });

  it('are accused at the relays too, after the gossip about them has ended', () => {
    const fixture = called();
    fixture.run(4_200);
    fixture.sent.length = 0;
    fixture.run(700);
    const accusation = { to: expect.toBeOneOf(relays.map(addressOf)), message: suspect('w') };
    expect(fixture.sent).toContainEqual(expect.objectContaining(accusation));
  });

  it.each([false, true])(
    'are accused at the relays that reach them, unless the suspicion is provisional (%s)',
    (isProvisional) => {
      const fixture = Object.assign(new Fixture(['w', 'x']), { hidden: ['w', 'x'] });
      fixture.failProbe(
        ...fixture.hidden.map((name) => ({
          ...suspect(name),
          ...(isProvisional && { isProvisional }),
        })),
      );
      // By then, the gossip about them has ended.
      fixture.run(400);
      fixture.sent.length = 0;
      fixture.run(600);
      for (const relay of relays)
        expect(fixture.count('suspect', 'w', relay)).toBe(isProvisional ? 0 : 1);
    },
  );

  it('get no confirmation by gossip if they are suspected already', () => {
    const fixture = called();
    fixture.run(1_500);
    const accused = fixture.sent.flatMap(({ to, message }) =>
      message.kind === 'suspect' && message.from === 'a' && to.ip !== addressOf(message.node).ip
        ? [message.node]
        : [],
    );
    expect(new Set(accused)).toEqual(new Set(['y', 'z']));
  });

  it('are probed through the relays only once, although the rounds go on', () => {
    const fixture = new Fixture(many(40), ['b']);
    fixture.run(13_000);
    expect(fixture.failed).toEqual(many(40).toSorted());
    expect(Math.min(...many(40).map((name) => fixture.count('indirect-ping', name, 'b')))).toBe(1);
  });
});

describe('a node', () => {
  it('leaves a single silent member to SWIM, also if no nack comes in time', () => {
    const fixture = Object.assign(new Fixture(['z']), { nackMs: 520 });
    fixture.run(10_000);
    expect(fixture.bursts).not.toEqual([]);
    expect(fixture.failed).toEqual([]);
  });

  it.each([
    { members: 20, suspects: 1, isCalled: false },
    { members: 20, suspects: 2, isCalled: true },
    { members: 199, suspects: 9, isCalled: false },
    { members: 199, suspects: 10, isCalled: true },
  ])('with $suspects suspects among $members peers calls the roll: $isCalled', (row) => {
    const fixture = new Fixture([], many(row.members - 1));
    fixture.failProbe(...many(row.suspects - 1).map(suspect));
    fixture.run(1_500);
    expect(fixture.bursts.length > 0).toBe(row.isCalled);
  });

  it.each([
    ['directly', () => new Fixture([], many(20))],
    ['through relays', () => Object.assign(new Fixture(many(20), []), { hidden: many(20) })],
  ])('calls no roll for rumours, while its own probes succeed %s', (_, create) => {
    const fixture = create();
    fixture.node.hear('b', ...many(2).map(suspect));
    fixture.run(8_000);
    expect(fixture.bursts).toEqual([]);
  });

  it('asks a large cluster in rounds of equal size, and then pauses', () => {
    const fixture = new Fixture([], many(210));
    fixture.failProbe(...many(11).map(suspect));
    fixture.run(7_000);
    const rounds = fixture.bursts.filter((count) => count > 20);
    expect(rounds).toHaveLength(3);
    expect(Math.max(...rounds)).toBeLessThanOrEqual(rollCallMembersMax);
    expect(many(210).filter((name) => fixture.count('ping', name) === 0)).toEqual([]);
  });

  it('that reaches only one member probes the others through it only when it asks all', () => {
    const fixture = Object.assign(new Fixture(many(30), ['b']), { hidden: many(30) });
    fixture.failProbe(...many(2).map(suspect));
    fixture.run(5_000);
    const requests = fixture.sent.filter(({ message }) => message.kind === 'indirect-ping');
    expect(requests.filter(({ to }) => to.ip === addressOf('b').ip).length).toBeLessThan(40);
    expect(fixture.bursts.length).toBeGreaterThan(6);
  });

  it('in a small cluster needs only one round, and does not probe the failed members again', () => {
    const fixture = new Fixture(many(8), ['b']);
    fixture.run(5_000, () => fixture.bursts.length > 0);
    fixture.run(1_200 + shortestMs);
    expect(fixture.failed).toEqual(many(8));
    fixture.sent.length = 0;
    fixture.run(10_000);
    expect(fixture.sent.filter(({ message }) => message.kind === 'indirect-ping')).toEqual([]);
  });

  it('that reaches nobody asks all members once, opens no connections to them, and then asks samples', () => {
    const fixture = Object.assign(new Fixture(many(99), []), { nacking: [] });
    fixture.node.advance(4_500);
    expect(new Set(fixture.node.sentOf('ping').map(({ node }) => node)).size).toBe(99);
    expect(fixture.node.exchanges().length).toBeLessThan(4);
    fixture.node.clear();
    fixture.run(12_000);
    expect(Math.max(...fixture.bursts)).toBeLessThan(15);
  });
});
