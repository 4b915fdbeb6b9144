/** No member, address or tags get in without the consent of the user's delegate, and consent is enough. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  delegateCallBytesMax,
  delegateCallsMax,
} from '../../../src/core/membership/delegate-calls.ts';
import { cases } from '../../support/cases.ts';
import { addressOf, alive, crowd, entryOf, stateOf, tagsOf } from './messages.ts';
import { Scene } from './scene.ts';

const timeoutMs = 300;

function sceneWith(delegate: 'alive' | 'merge', acceptOnTimeout: boolean): Scene {
  const asks = { alive: delegate === 'alive', merge: delegate === 'merge' };
  return new Scene({ consults: { ...asks, timeoutMs, acceptOnTimeout } });
}

function decide(scene: Scene, consult: number, accept: boolean): void {
  const verdict = accept ? { accept } : { accept, reason: 'not wanted' };
  scene.input({ kind: 'verdict', consult, verdict });
}

const usual = addressOf('x');
const addresses = [usual, usual, { ...usual, port: 1 }, addressOf('y')];
const claim = fc.record({
  role: fc.constantFrom('web', 'db', 'banned'),
  address: fc.constantFrom(...addresses),
  incarnation: fc.integer({ min: 1, max: 4 }),
});

it('the delegate decides on the newest claim of a new member, however many arrive while it thinks', () => {
  const claims = fc.array(claim, { minLength: 1, maxLength: 4 });
  const property = fc.property(claims, (story) => {
    const scene = sceneWith('alive', false);
    for (const each of story) scene.hear(alive('x', each));
    expect(scene.member('x')).toBeUndefined();
    const first = story[0] as (typeof story)[0];
    const newest = story.reduce((one, next) => (next.incarnation > one.incarnation ? next : one));
    const isSame = first.role === newest.role && first.address === newest.address;
    const asked = isSame ? [first] : [first, newest];
    for (const [index, { role, address }] of asked.entries()) {
      const { id = 0, consultation } = scene.outputs('consult')[index] ?? {};
      const candidate = { name: 'x', ...address, tags: tagsOf(role) };
      expect(consultation).toMatchObject({ kind: 'alive', candidate });
      decide(scene, id, role !== 'banned');
    }
    expect(scene.outputs('consult')).toHaveLength(asked.length);
    const admitted = (isSame ? [newest] : asked).filter(({ role }) => role !== 'banned');
    // A claim from another address must first win the name.
    const listed = admitted.findLast(({ address }) => address === admitted[0]?.address);
    const member = scene.member('x');
    expect([member?.tags.get('role'), member?.incarnation]).toEqual([
      listed?.role,
      listed?.incarnation,
    ]);
    expect(scene.drops['vetoed'] ?? 0).toBe(asked.filter(({ role }) => role === 'banned').length);
  });
  fc.assert(property, { numRuns: cases(1_500) });
});

it('the delegate is asked about a known member only if it returns, moves or has other tags', () => {
  const standings = fc.constantFrom('alive', 'alive', 'suspect', 'left');
  const property = fc.property(standings, claim, fc.boolean(), (standing, said, isOwn) => {
    const scene = sceneWith('alive', false);
    scene.hear(alive('x', { role: 'web' }));
    decide(scene, scene.outputs('consult')[0]?.id ?? 0, true);
    scene.make('x', standing);
    scene.clear();
    scene.hear(alive(isOwn ? 'a' : 'x', { ...said, incarnation: 2 }));
    const isNews = standing === 'left' || said.role !== 'web' || said.address !== usual;
    expect(scene.outputs('consult')).toHaveLength(Number(isNews && !isOwn));
    expect(scene.member('x')?.incarnation).toBe(isNews || isOwn ? 1 : 2);
  });
  fc.assert(property, { numRuns: cases(2_000) });
});

const merges = fc.record({
  join: fc.constantFrom(true, true, false),
  accept: fc.boolean(),
  byDefault: fc.boolean(),
  afterMs: fc.constantFrom(0, timeoutMs - 1, timeoutMs),
});

it('a join waits for the verdict of the delegate, and the default applies after the timeout', () => {
  const property = fc.property(merges, ({ join, accept, byDefault, afterMs }) => {
    const scene = sceneWith('merge', byDefault);
    const broken = { ...entryOf(alive('z')), address: new Uint8Array(3) };
    scene.merge(stateOf([entryOf(alive('x')), entryOf(alive('y'), 'left'), broken], { join }));
    const consultation = { kind: 'merge', candidates: [{ name: 'x', ...usual }] };
    const calls = scene.outputs('consult');
    expect(calls).toMatchObject(join ? [{ consultation, deadlineAt: scene.now + timeoutMs }] : []);
    expect(scene.status('x')).toBe(join ? undefined : 'alive');
    scene.advance(afterMs);
    for (const { id } of calls) {
      decide(scene, id, accept);
      decide(scene, id, !accept);
    }
    scene.advance(timeoutMs);
    const isLate = join && afterMs >= timeoutMs;
    expect(scene.member('x') !== undefined).toBe(!join || (isLate ? byDefault : accept));
    expect(scene.notes('no verdict in time')).toHaveLength(Number(isLate));
  });
  fc.assert(property, { numRuns: cases(1_000) });
});

it('pending calls are limited in number and size, and their room is free again after the verdicts', () => {
  const property = fc.property(fc.boolean(), fc.boolean(), (isBySize, byDefault) => {
    const scene = sceneWith('merge', byDefault);
    const room = isBySize ? 4 : delegateCallsMax;
    // A member counts as 1 KiB. The members are gone, so that a merge has no work.
    const gone = entryOf(alive('y'), 'left');
    const nodes = Array.from(
      { length: isBySize ? delegateCallBytesMax / 1024 / room : 2 },
      () => gone,
    );
    const state = { ...stateOf(nodes, { join: true }), userState: new Uint8Array(0) };
    for (const name of crowd(2)) {
      scene.clear();
      for (let call = 0; call < room; call += 1) scene.merge(state);
      expect(scene.notes('too many calls')).toEqual([]);
      scene.merge(stateOf([entryOf(alive(name)), gone], { join: true }));
      expect(scene.outputs('consult')).toHaveLength(room);
      expect(scene.notes('too many calls')).toHaveLength(name === 'm1' ? 1 : 0);
      expect(scene.status(name)).toBe(byDefault ? 'alive' : undefined);
      for (const { id } of scene.outputs('consult')) decide(scene, id, false);
    }
  });
  fc.assert(property, {
    numRuns: cases(40),
    examples: [
      [true, false],
      [false, true],
    ],
  });
});
