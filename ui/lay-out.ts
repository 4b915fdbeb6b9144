/**
 * Places the nodes on the map around a central node. A node's distance from the centre shows its estimated round-trip
 * time. Its direction comes from projecting the network coordinates onto a plane.
 */

import { difference, distance, magnitude } from '../src/coordinates/coordinate.ts';
import type { ShownPlace } from '../src/ports/ui/protocol.ts';

export interface Placed {
  readonly name: string;
  readonly rttMs: number;
  /** `x` and `y` range from -1 to 1. */
  readonly x: number;
  readonly y: number;
}

export interface MapRing {
  readonly radius: number;
  readonly text: string;
}

export interface Layout {
  /** The nearest first. */
  readonly placed: readonly Placed[];
  readonly rings: readonly MapRing[];
}

type Vector = readonly number[];

/** The golden angle. It evenly spreads the nodes whose coordinates give no direction. */
const spreadAngle = Math.PI * (3 - Math.sqrt(5));

export function layOut(places: readonly ShownPlace[], from: string): Layout {
  const centre = places.find(({ name }) => name === from);
  if (centre === undefined) return { placed: [], rings: [] };
  const others = places
    .filter((place) => place !== centre && place.vec.length === centre.vec.length)
    .map((place) => ({ place, rttMs: distance(centre, place) * 1_000 }))
    .toSorted((a, b) => a.rttMs - b.rttMs);
  const scale = scaleFor(others.map(({ rttMs }) => rttMs));
  const offsets = others.map(({ place }) => difference(place.vec, centre.vec));
  const [right, up] = mainAxes(offsets);
  const placed = others.map(({ place: { name }, rttMs }, index) => {
    const offset = offsets[index] ?? [];
    const [dx, dy] = [dot(offset, right), dot(offset, up)];
    const angle = Math.hypot(dx, dy) < 1e-6 ? index * spreadAngle : Math.atan2(dy, dx);
    const [x, y] = [Math.cos(angle) * scale(rttMs), Math.sin(angle) * scale(rttMs)];
    return { name, rttMs, x, y };
  });
  return { placed, rings: ringsFor(others.at(-1)?.rttMs ?? 0, scale) };
}

type Scale = (ms: number) => number;

/** Linear for near nodes, logarithmic for far ones: half of the nodes are within about half of the radius. */
function scaleFor(sortedMs: readonly number[]): Scale {
  const middle = Math.max(0.01, sortedMs[Math.floor(sortedMs.length / 2)] ?? 0);
  const most = Math.max(middle, sortedMs.at(-1) ?? 0);
  return (ms) => Math.log1p(ms / middle) / Math.log1p(most / middle);
}

/** Chooses rings at round values, and omits rings that would be too close together. */
function ringsFor(mostMs: number, scale: Scale): readonly MapRing[] {
  const rings: MapRing[] = [];
  for (let power = -2; power <= 4; power += 1) {
    for (const digit of [1, 2, 5]) {
      const ms = digit * 10 ** power;
      const radius = scale(ms);
      if (ms <= mostMs && radius - (rings.at(-1)?.radius ?? 0) > 0.2) {
        rings.push({ radius, text: `${Number(ms.toPrecision(1))} ms` });
      }
    }
  }
  return rings;
}

/** Finds the first two principal components of the vectors, by power iteration. */
function mainAxes(vectors: readonly Vector[]): readonly [Vector, Vector] {
  const first = mainAxis(vectors);
  const rest = vectors.map((vector) => without(vector, first));
  return [first, mainAxis(rest)];
}

const rounds = 30;

function mainAxis(vectors: readonly Vector[]): Vector {
  let axis: Vector = (vectors[0] ?? []).map((_, index) => 1 / (index + 1));
  for (let round = 0; round < rounds; round += 1) {
    const next = axis.map(() => 0);
    for (const vector of vectors) {
      const share = dot(vector, axis);
      for (const [index, component] of vector.entries()) {
        next[index] = (next[index] ?? 0) + component * share;
      }
    }
    const length = magnitude(next);
    if (length === 0) return axis;
    axis = next.map((component) => component / length);
  }
  return axis;
}

function without(vector: Vector, axis: Vector): Vector {
  const share = dot(vector, axis);
  return vector.map((component, index) => component - share * (axis[index] ?? 0));
}

function dot(a: Vector, b: Vector): number {
  let sum = 0;
  for (const [index, component] of a.entries()) sum += component * (b[index] ?? 0);
  return sum;
}
