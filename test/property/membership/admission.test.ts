/** A node lists exactly the members that are well-formed, compatible and allowed, and counts why it refuses the rest. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { nodeNameLengthMax } from '../../../src/core/bounds.ts';
import { lamportJumpMax, lastLamportTime } from '../../../src/model/lamport.ts';
import type { Alive } from '../../../src/model/message.ts';
import { metaBytesMax } from '../../../src/model/message-bounds.ts';
import { codec } from '../../../src/wire/codec.ts';
import { cases } from '../../support/cases.ts';
import { addressOf, alive, crowd, entryOf, eventAt, queryOf, stateOf } from './messages.ts';
import { Scene } from './scene.ts';

const longest = 'x'.repeat(nodeNameLengthMax);
const speaks = (...bytes: number[]): Partial<Alive> => ({ versions: Uint8Array.from(bytes) });

/** Changes to an alive message, each with the reason for which the message is then dropped. */
const variants: readonly (readonly [Partial<Alive>, string?])[] = [
  [{}],
  [{ node: longest }],
  [{ node: `${longest}x` }, 'bad-name'],
  [{ node: '' }, 'bad-name'],
  [{ meta: null }],
  [{ meta: new Uint8Array(metaBytesMax) }],
  [{ meta: new Uint8Array(metaBytesMax + 1) }, 'too-large'],
  [{ address: new Uint8Array(5) }, 'bad-address'],
  [{ port: 0 }],
  [{ versions: null }, 'bad-versions'],
  [speaks(1, 5, 2, 2, 5, 5, 0), 'bad-versions'],
  [speaks(2, 2, 2, 5, 5, 5)],
  [speaks(1, 5, 1, 2, 5, 2)],
  [speaks(1, 5, 5, 2, 5, 4)],
  [speaks(0, 5, 2, 2, 5, 5), 'bad-versions'],
  [speaks(3, 5, 3, 2, 5, 5), 'bad-versions'],
  [speaks(1, 1, 1, 2, 5, 5), 'bad-versions'],
  [speaks(1, 6, 6, 2, 5, 5), 'bad-versions'],
  [speaks(1, 5, 2, 2, 4, 4), 'bad-versions'],
  [speaks(1, 5, 2, 1, 5, 1), 'bad-versions'],
  [speaks(1, 5, 2, 2, 6, 6), 'bad-versions'],
];

it('a node lists and announces a new member only if its alive message is valid', () => {
  const property = fc.property(fc.constantFrom(...variants), ([changes, reason]) => {
    const scene = new Scene().meet('b');
    const said = { ...alive('x'), ...changes };
    scene.hear(said);
    scene.advance(200);
    const isValid = reason === undefined;
    expect(scene.drops).toEqual(isValid ? {} : { [reason]: 1 });
    expect(scene.member(said.node)?.port).toBe(isValid ? 7946 : undefined);
    const announced = scene.sent('alive').find(({ node }) => node === said.node);
    expect(announced?.port).toBe(isValid ? 7946 : undefined);
    expect(scene.sent('alive').map(({ node }) => node)).toContain('a');
  });
  fc.assert(property, { numRuns: cases(2_000) });
});

const namings = fc.constantFrom('suspect', 'dead', 'join-intent', 'leave-intent');

it('a node drops an accusation or an intent with a name that is too long', () => {
  const property = fc.property(namings, fc.boolean(), (kind, isTooLong) => {
    const scene = new Scene().meet('b', 'x');
    const name = isTooLong ? `${longest}x` : longest;
    if (kind === 'suspect' || kind === 'dead')
      scene.hear({ kind, node: 'x', incarnation: 1, from: name });
    else scene.hear({ kind, node: name, time: 1, prune: false });
    scene.advance(200);
    expect(scene.drops).toEqual(isTooLong ? { 'bad-name': 1 } : {});
    expect(scene.sent(kind).length === 0).toBe(isTooLong);
  });
  fc.assert(property, { numRuns: cases(600) });
});

const timed = fc.record({
  kind: fc.constantFrom('join-intent', 'leave-intent', 'user-event', 'query'),
  clock: fc.constantFrom(1, lastLamportTime - 10),
  excess: fc.constantFrom(0, 1, 2 ** 60),
});

it('a node neither believes nor forwards a Lamport time that is too far ahead', () => {
  const property = fc.property(timed, ({ kind, clock, excess }) => {
    const startClocks = { memberTime: clock, eventTime: clock, queryTime: clock };
    const scene = new Scene({ startClocks }).meet('b');
    const time = Math.min(clock + lamportJumpMax, lastLamportTime) + excess;
    const wire = { time: Number.isSafeInteger(time) ? time : BigInt(time) };
    if (kind === 'query') scene.hear(queryOf(wire));
    else if (kind === 'user-event') scene.hear({ ...eventAt(0), ...wire });
    else scene.hear({ kind, node: 'b', prune: false, ...wire });
    scene.advance(200);
    expect(scene.drops).toEqual(excess > 0 ? { 'bad-time': 1 } : {});
    expect(scene.sent(kind).length === 0).toBe(excess > 0);
    expect(Math.max(...Object.values(scene.engine.clocks))).toBe(excess > 0 ? clock : time + 1);
  });
  fc.assert(property, { numRuns: cases(1_000) });
});

const arrivals = fc.record({
  standing: fc.constantFrom('new', 'alive', 'left', 'forgotten'),
  ip: fc.constantFrom(addressOf('x').ip, '10.9.9.9', '192.0.2.1'),
  room: fc.nat(1),
});

it('a member gets in only from an allowed address, and a new one only while there is room', () => {
  const property = fc.property(arrivals, ({ standing, ip, room }) => {
    const allowedCidrs = [['10.0.0.0', 8] as const];
    const scene = new Scene({ allowedCidrs, membersMax: 4, gossipToTheDeadMs: 1 });
    if (standing !== 'new') scene.meet('x');
    if (standing === 'left' || standing === 'forgotten') scene.make('x', 'left');
    if (standing === 'forgotten') scene.advance(5_000);
    const isNew = standing === 'new' || standing === 'forgotten';
    scene.meet(...crowd((isNew ? 3 : 2) - room));
    scene.hear(alive('x', { incarnation: 2, address: { ip, port: 7946 } }));
    const isFull = isNew && room === 0;
    const reason = ip.startsWith('10.') ? isFull && 'overload' : 'not-allowed';
    expect(scene.drops).toEqual(reason === false ? {} : { [reason]: 1 });
    expect(scene.notes('raise membersMax')).toHaveLength(Number(reason === 'overload'));
    const hasOtherHolder = standing === 'alive' && ip !== addressOf('x').ip;
    expect(scene.member('x')?.incarnation === 2).toBe(reason === false && !hasOtherHolder);
  });
  fc.assert(property, { numRuns: cases(1_500) });
});

/** Each is compatible with Folkmoot, but not with all of the others. */
const compatible = [
  [1, 5, 2, 2, 5, 5],
  [2, 5, 2, 2, 5, 5],
  [1, 5, 1, 2, 5, 5],
  [1, 3, 3, 2, 5, 5],
  [1, 5, 4, 2, 5, 5],
  [1, 5, 2, 4, 5, 4],
  [1, 5, 2, 2, 5, 3],
];
const speaker = (versions: readonly number[][]) =>
  fc.record({ bytes: fc.constantFrom(...versions), isAlive: fc.constantFrom(true, true, false) });
const foreign = [
  [1, 6, 6, 2, 5, 5],
  [1, 5, 2, 2, 4, 4],
  [1, 5, 2, 1, 5, 1],
];

it('a node merges a member list only if every live member understands the version of every member', () => {
  const property = fc.property(
    speaker(compatible),
    fc.array(speaker([...compatible, ...foreign]), { minLength: 1, maxLength: 2 }),
    (local, remote) => {
      const scene = new Scene();
      scene.hear({ ...alive('b'), ...speaks(...local.bytes) });
      if (!local.isAlive) scene.make('b', 'left');
      const entries = remote.map(({ bytes, isAlive }, index) =>
        entryOf({ ...alive(`m${index}`), ...speaks(...bytes) }, isAlive ? 'alive' : 'left'),
      );
      scene.merge(stateOf([...entries, entryOf(alive('x'))]));
      const all = [{ bytes: [1, 5, 2, 2, 5, 5], isAlive: true }, local, ...remote];
      const understands = (one: number[], other: number[], at: number): boolean =>
        Number(one[at]) <= Number(other[at + 2]) && Number(other[at + 2]) <= Number(one[at + 1]);
      const isCompatible = all
        .filter(({ isAlive }) => isAlive)
        .every((one) =>
          all.every((other) => [0, 3].every((at) => understands(one.bytes, other.bytes, at))),
        );
      expect(scene.status('x')).toBe(isCompatible ? 'alive' : undefined);
      expect(scene.notes('refused a remote state')).toHaveLength(isCompatible ? 0 : 1);
    },
  );
  fc.assert(property, { numRuns: cases(3_000) });
});

const pools = fc.record({
  name: fc.constantFrom('a', 'b'),
  dc: fc.constantFrom('east', 'west', 'west'),
  state: fc.constantFrom('alive', 'alive', 'left'),
  join: fc.constantFrom(true, true, false),
});

it('a node of a Consul pool refuses a join only if another live member is in another datacenter', () => {
  const property = fc.property(pools, ({ name, dc, state, join }) => {
    const scene = new Scene({ consulPool: { datacenter: 'east', segment: '' } });
    const meta = codec.encodeTags(new Map(Object.entries({ role: 'node', dc })));
    scene.merge(stateOf([entryOf({ ...alive(name), meta }, state), entryOf(alive('x'))], { join }));
    const isForeign = join && name !== 'a' && state === 'alive' && dc !== 'east';
    expect(scene.status('x')).toBe(isForeign ? undefined : 'alive');
  });
  fc.assert(property, { numRuns: cases(1_000) });
});
