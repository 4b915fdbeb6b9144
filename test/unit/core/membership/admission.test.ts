/** A node lists exactly the members that are well-formed, compatible and allowed, and counts why it refuses the rest. */

import { describe, expect, it } from 'vitest';
import { nodeNameLengthMax } from '../../../../src/core/bounds.ts';
import { lamportJumpMax, lastLamportTime } from '../../../../src/model/members/lamport.ts';
import type { Alive } from '../../../../src/model/messages/message.ts';
import { metaBytesMax } from '../../../../src/model/messages/message-bounds.ts';
import { codec } from '../../../../src/wire/codec.ts';
import {
  addressOf,
  alive,
  aliveWith,
  crowd,
  entryOf,
  eventAt,
  queryOf,
  stateOf,
} from '../../../support/engine/messages.ts';
import { Harness } from '../../../support/engine/harness.ts';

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

it.each(variants.map(([changes, reason]) => ({ changes, reason })))(
  'a node lists and announces a new member only if its alive message is valid (row %$)',
  ({ changes, reason }) => {
    const harness = Harness.withPeers().meet('b');
    const said = { ...alive('x'), ...changes };
    harness.hear('w', said);
    harness.advance(200);
    const isValid = reason === undefined;
    expect(harness.drops).toEqual(isValid ? {} : { [reason]: 1 });
    expect(harness.member(said.node)?.port).toBe(isValid ? 7946 : undefined);
    const announced = harness.sends('alive').find(({ node }) => node === said.node);
    expect(announced?.port).toBe(isValid ? 7946 : undefined);
    expect(harness.sends('alive').map(({ node }) => node)).toContain('a');
  },
);

it.each([
  { kind: 'suspect', isTooLong: false },
  { kind: 'suspect', isTooLong: true },
  { kind: 'dead', isTooLong: false },
  { kind: 'dead', isTooLong: true },
  { kind: 'join-intent', isTooLong: false },
  { kind: 'join-intent', isTooLong: true },
  { kind: 'leave-intent', isTooLong: false },
  { kind: 'leave-intent', isTooLong: true },
] as const)(
  'a node drops an accusation or an intent only if a name in it is too long: %j',
  ({ kind, isTooLong }) => {
    const harness = Harness.withPeers().meet('b', 'x');
    const name = isTooLong ? `${longest}x` : longest;
    if (kind === 'suspect' || kind === 'dead')
      harness.hear('w', { kind, node: 'x', incarnation: 1, from: name });
    else harness.hear('w', { kind, node: name, time: 1, prune: false });
    harness.advance(200);
    expect(harness.drops).toEqual(isTooLong ? { 'bad-name': 1 } : {});
    expect(harness.sends(kind).length === 0).toBe(isTooLong);
  },
);

describe.each(['join-intent', 'leave-intent', 'user-event', 'query'] as const)('a %s', (kind) => {
  it.each([
    { clock: 1, time: 1 + lamportJumpMax, isBelieved: true },
    { clock: 1, time: 2 + lamportJumpMax, isBelieved: false },
    { clock: 1, time: 2 ** 60, isBelieved: false },
    { clock: lastLamportTime - 10, time: lastLamportTime, isBelieved: true },
    { clock: lastLamportTime - 10, time: lastLamportTime + 1, isBelieved: false },
    { clock: lastLamportTime - 10, time: 2 ** 60, isBelieved: false },
  ])(
    'is neither believed nor forwarded if its Lamport time is too far ahead: %j',
    ({ clock, time, isBelieved }) => {
      const startClocks = { memberTime: clock, eventTime: clock, queryTime: clock };
      const harness = Harness.withPeers({ startClocks }).meet('b');
      const wire = { time: Number.isSafeInteger(time) ? time : BigInt(time) };
      if (kind === 'query') harness.hear('w', queryOf(wire));
      else if (kind === 'user-event') harness.hear('w', { ...eventAt(0), ...wire });
      else harness.hear('w', { kind, node: 'b', prune: false, ...wire });
      harness.advance(200);
      expect(harness.drops).toEqual(isBelieved ? {} : { 'bad-time': 1 });
      expect(harness.sends(kind).length > 0).toBe(isBelieved);
      expect(Math.max(...Object.values(harness.engine.clocks))).toBe(isBelieved ? time + 1 : clock);
    },
  );
});

it.each([
  { standing: 'new', room: 1, isTaken: true },
  { standing: 'new', room: 0, reason: 'overload', isTaken: false },
  { standing: 'new', ip: '192.0.2.1', room: 1, reason: 'not-allowed', isTaken: false },
  { standing: 'new', ip: '192.0.2.1', room: 0, reason: 'not-allowed', isTaken: false },
  { standing: 'forgotten', ip: '127.9.9.9', room: 1, isTaken: true },
  { standing: 'forgotten', room: 0, reason: 'overload', isTaken: false },
  { standing: 'forgotten', ip: '192.0.2.1', room: 1, reason: 'not-allowed', isTaken: false },
  { standing: 'left', room: 0, isTaken: true },
  { standing: 'left', ip: '127.9.9.9', room: 0, isTaken: true },
  { standing: 'left', ip: '192.0.2.1', room: 1, reason: 'not-allowed', isTaken: false },
  { standing: 'alive', room: 0, isTaken: true },
  { standing: 'alive', ip: '192.0.2.1', room: 1, reason: 'not-allowed', isTaken: false },
  // The process at the old address still holds the name.
  { standing: 'alive', ip: '127.9.9.9', room: 1, isTaken: false },
])(
  'a member gets in only from an allowed address, and a new one only while there is room: %j',
  ({ standing, ip = addressOf('x').ip, room, reason, isTaken }) => {
    const allowedCidrs = [['127.0.0.0', 8] as const];
    const harness = Harness.withPeers({ allowedCidrs, membersMax: 4, gossipToTheDeadMs: 1 });
    if (standing !== 'new') harness.meet('x');
    if (standing === 'left' || standing === 'forgotten') harness.make('x', 'left');
    if (standing === 'forgotten') harness.advance(5_000);
    const isNew = standing === 'new' || standing === 'forgotten';
    harness.meet(...crowd((isNew ? 3 : 2) - room));
    harness.hear('w', aliveWith('x', { incarnation: 2, address: { ip, port: 7946 } }));
    expect(harness.drops).toEqual(reason === undefined ? {} : { [reason]: 1 });
    expect(harness.notes('raise membersMax')).toHaveLength(Number(reason === 'overload'));
    expect(harness.member('x')?.incarnation === 2).toBe(isTaken);
  },
);

it.each([
  { name: 'b', dc: 'west', state: 'alive', join: true, isRefused: true },
  { name: 'b', dc: 'east', state: 'alive', join: true, isRefused: false },
  { name: 'b', dc: 'west', state: 'left', join: true, isRefused: false },
  { name: 'b', dc: 'west', state: 'alive', join: false, isRefused: false },
  { name: 'a', dc: 'west', state: 'alive', join: true, isRefused: false },
] as const)(
  'a node of a Consul pool refuses a join only if another live member is in another datacenter: %j',
  ({ name, dc, state, join, isRefused }) => {
    const harness = Harness.withPeers({ consulPool: { datacenter: 'east', segment: '' } });
    const meta = codec.encodeTags(new Map(Object.entries({ role: 'node', dc })));
    harness.merge(
      stateOf([entryOf({ ...alive(name), meta }, state), entryOf(alive('x'))], { join }),
    );
    expect(harness.status('x')).toBe(isRefused ? undefined : 'alive');
  },
);
