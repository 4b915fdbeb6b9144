import { expect, it } from 'vitest';
import { distance } from '../../../src/coordinates/coordinate.ts';
import { layOut } from '../../../ui/lay-out.ts';

const place = (name: string, ...vec: readonly number[]) => ({
  name,
  vec: [...vec, 0, 0],
  error: 0.1,
  adjustment: 0,
  height: 0.00001,
});

it('the map of nodes puts the nearest nodes next to the centre, and those in one direction together', () => {
  const places = [
    place('here', 0, 0),
    place('far-1', 0.08, 0.001),
    place('far-2', 0.081, 0),
    place('near', -0.001, 0),
    place('other', 0, 0.02),
  ];
  const { placed, rings } = layOut(places, 'here');
  expect(placed.map(({ name }) => name)).toEqual(['near', 'other', 'far-1', 'far-2']);
  const [near, other, far, farToo] = placed.map(({ x, y }) => ({ x, y, radius: Math.hypot(x, y) }));
  expect(near?.radius).toBeLessThan(other?.radius ?? 0);
  expect(other?.radius).toBeLessThan(far?.radius ?? 0);
  expect(farToo?.radius).toBeCloseTo(1);
  expect(
    Math.hypot((far?.x ?? 0) - (farToo?.x ?? 0), (far?.y ?? 0) - (farToo?.y ?? 0)),
  ).toBeLessThan(0.1);
  expect(Math.sign(near?.x ?? 0)).toBe(-Math.sign(far?.x ?? 0));
  expect(placed[3]?.rttMs).toBe(distance(places[0]!, places[2]!) * 1_000);
  expect(rings.map(({ text }) => text)).toContain('50 ms');
});

it('the map of nodes spreads nodes that are all at the same point', () => {
  const places = Array.from({ length: 1_000 }, (_, index) => place(`node-${index}`, 0, 0));
  const { placed } = layOut(places, 'node-0');
  const quadrants = new Set(placed.map(({ x, y }) => `${x > 0} ${y > 0}`));
  expect(quadrants.size).toBe(4);
});

it('the map of nodes shows nothing around a node whose coordinate is not known', () => {
  expect(layOut([place('a', 1)], 'b')).toEqual({ placed: [], rings: [] });
});
