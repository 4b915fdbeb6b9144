import { describe, expect, it } from 'vitest';
import { defaultCoordinateConfig } from '../../../src/coordinates/coordinate-config.ts';
import { originCoordinate } from '../../../src/coordinates/coordinate.ts';
import type { Coordinate } from '../../../src/coordinates/coordinate.ts';
import { Coordinates } from '../../../src/coordinates/coordinates.ts';
import { nearestFirst, rttMs } from '../../../src/coordinates/proximity.ts';
import { seededRandom } from '../../../src/utils/random.ts';

const origin = originCoordinate(defaultCoordinateConfig);
const at = (seconds: number): Coordinate => ({ ...origin, vec: [seconds, 0, 0, 0, 0, 0, 0, 0] });

const knowledge = (peersMax = 10): Coordinates =>
  new Coordinates({ ownName: 'a', peersMax, random: seededRandom(1) });

describe('the coordinates that a node knows', () => {
  it('are only its own at first', () => {
    const known = knowledge();
    expect([...known.byName]).toEqual([['a', origin]]);
    expect(known.own).toEqual(origin);
  });

  it('are those that the peers have sent, and the one that it has computed for itself', () => {
    const known = knowledge();
    expect(known.learn('b', at(0.01), 0.1)).toBe('taken');
    expect(known.byName.get('b')).toEqual(at(0.01));
    expect(known.own).not.toEqual(origin);
    expect(known.byName.get('a')).toEqual(known.own);
  });

  it('do not include refused coordinates, which are counted', () => {
    const known = knowledge();
    expect(known.learn('b', { ...origin, vec: [1] }, 0.1)).toBe('wrong-dimensions');
    expect(known.learn('b', at(NaN), 0.1)).toBe('not-a-coordinate');
    expect(known.learn('b', at(0.01), -1)).toBe('round-trip-out-of-range');
    expect([...known.byName.keys()]).toEqual(['a']);
    expect(known.rejected).toBe(3);
    expect(known.resets).toBe(0);
  });

  it('do not include members that are gone, but always include its own', () => {
    const known = knowledge();
    known.learn('b', at(0.01), 0.1);
    known.forget('b');
    known.forget('a');
    expect([...known.byName.keys()]).toEqual(['a']);
  });

  it('are limited in number, and the peer that was silent longest is dropped first', () => {
    const known = knowledge(2);
    for (const name of ['b', 'c', 'b', 'd']) known.learn(name, at(0.01), 0.02);
    expect([...known.byName.keys()].toSorted()).toEqual(['a', 'b', 'd']);
  });

  it('count the resets of the local coordinate', () => {
    const known = knowledge();
    known.learn('b', at(1e300), 0.1);
    expect(known.resets).toBe(1);
    expect(known.byName.get('a')).toEqual(origin);
  });
});

describe('the estimated round trip', () => {
  const view = new Map([
    ['a', at(0)],
    ['b', at(0.01)],
    ['c', at(0.03)],
    ['d', at(-0.02)],
  ]);

  // Go: TestMemberList_Ping
  it('is given in milliseconds between any two, measured by each other or not', () => {
    expect(rttMs(view, 'a', 'b')).toBeCloseTo(10.02, 9);
    expect(rttMs(view, 'c', 'd')).toBeCloseTo(50.02, 9);
    expect(rttMs(view, 'd', 'c')).toBe(rttMs(view, 'c', 'd'));
  });

  it('is unknown if one of the two coordinates is unknown', () => {
    expect(rttMs(view, 'a', 'nobody')).toBeUndefined();
    expect(rttMs(view, 'nobody', 'a')).toBeUndefined();
    const odd = new Map([...view, ['e', { ...origin, vec: [1] }] as const]);
    expect(rttMs(odd, 'a', 'e')).toBeUndefined();
  });

  it('is never negative, whatever a peer claims', () => {
    const odd = new Map([...view, ['e', { ...origin, height: -5 }] as const]);
    expect(rttMs(odd, 'a', 'e')).toBe(0);
  });

  it('sorts the node itself first, then the nearest, and members without a coordinate last', () => {
    const names = ['x', 'c', 'd', 'y', 'b', 'a'];
    expect(nearestFirst(view, 'a', names, (name) => name)).toEqual(['a', 'b', 'd', 'c', 'x', 'y']);
    const members = names.map((name) => ({ name }));
    const [first] = nearestFirst(view, 'c', members, ({ name }) => name);
    expect(first).toBe(members[1]);
  });

  it('puts the local node first, even if others seem nearer or its coordinate is unknown', () => {
    const far = new Map([...view, ['far', { ...origin, height: 1 }] as const]);
    for (const from of ['far', 'nobody']) {
      expect(nearestFirst(far, from, ['a', from, 'b'], (name) => name)[0]).toBe(from);
    }
  });

  it('keeps the order where nothing is known', () => {
    expect(nearestFirst(view, 'nobody', ['c', 'a', 'b'], (name) => name)).toEqual(['c', 'a', 'b']);
  });
});
