/**
 * A network coordinate is a point in a space whose distances are round-trip times. Folkmoot uses Serf's model, which is
 * based on Vivaldi with heights (Dabek et al., 2004). The model adds an adjustment term (Lee et al., 2010). It also
 * adds a latency filter and gravity (Ledlie et al., 2007).
 */

import type { Random } from '../utils/random.ts';
import type { CoordinateConfig } from './coordinate-config.ts';

/** An immutable network coordinate. All fields except `error` are in seconds. */
export interface Coordinate {
  readonly vec: readonly number[];
  /** The estimated error as a fraction of the round-trip time, from 0 (exact) to 1.5. */
  readonly error: number;
  /** A correction that is added to distances, for latency that a Euclidean space cannot model. May be negative. */
  readonly adjustment: number;
  /** The latency of the node's own link to the network. Every path to the node includes this latency. */
  readonly height: number;
}

/** The distance below which two points count as the same point. */
const zeroThreshold = 1e-6;
const nanosecondsPerSecond = 1e9;
/** The longest duration that Go can represent, in nanoseconds. Folkmoot clamps longer durations to this value. */
const nanosecondsMax = 2 ** 63;

/** The first coordinate of every node: the origin, with the maximum error. */
export function originCoordinate(config: CoordinateConfig): Coordinate {
  return {
    vec: Array.from({ length: config.dimensions }, () => 0),
    error: config.errorMax,
    adjustment: 0,
    height: config.heightMinSeconds,
  };
}

/** Whether all numbers of a coordinate are finite. */
export function isValidCoordinate({ vec, error, adjustment, height }: Coordinate): boolean {
  return (
    vec.every(Number.isFinite) &&
    Number.isFinite(error) &&
    Number.isFinite(adjustment) &&
    Number.isFinite(height)
  );
}

/** Whether two coordinates have the same number of dimensions, so that they can be compared. */
export function areCompatible(a: Coordinate, b: Coordinate): boolean {
  return a.vec.length === b.vec.length;
}

/**
 * Returns the estimated round-trip time between two coordinates. The result is in seconds, truncated to whole
 * nanoseconds as in Go. The adjustments are ignored if they would make the result zero or negative.
 * Throws a `RangeError` when the dimensions differ.
 */
export function distance(a: Coordinate, b: Coordinate): number {
  const raw = rawDistance(a, b);
  const adjusted = raw + a.adjustment + b.adjustment;
  return cutToNanoseconds(adjusted > 0 ? adjusted : raw);
}

/** Like {@link distance}, but without the adjustments and without truncation. */
export function rawDistance(a: Coordinate, b: Coordinate): number {
  assertSameDimensions(a.vec, b.vec);
  let squares = 0;
  for (let axis = 0; axis < a.vec.length; axis += 1) {
    const apart = (a.vec[axis] as number) - (b.vec[axis] as number);
    squares += apart * apart;
  }
  return Math.sqrt(squares) + a.height + b.height;
}

/**
 * Moves `from` away from `other` by `forceSeconds`. A negative force moves it towards `other`. If both are at the same
 * point, the direction is random. Throws a `RangeError` when the dimensions differ.
 */
export function applyForce(
  from: Coordinate,
  push: { readonly other: Coordinate; readonly forceSeconds: number },
  config: CoordinateConfig,
  random: Random,
): Coordinate {
  const { other, forceSeconds } = push;
  const { unit, separation } = unitVectorAt(from.vec, other.vec, random);
  return {
    vec: sum(from.vec, unit, forceSeconds),
    error: from.error,
    adjustment: from.adjustment,
    height:
      separation > zeroThreshold
        ? Math.max(
            config.heightMinSeconds,
            ((from.height + other.height) * forceSeconds) / separation + from.height,
          )
        : from.height,
  };
}

/**
 * Returns the unit vector from `b` to `a`, and the distance between the two points. If the points nearly coincide, the
 * direction is random and the distance is 0.
 */
export function unitVectorAt(
  a: readonly number[],
  b: readonly number[],
  random: Random,
): { readonly unit: readonly number[]; readonly separation: number } {
  const apart = difference(a, b);
  const separation = magnitude(apart);
  if (separation > zeroThreshold) return { unit: scaled(apart, 1 / separation), separation };
  const drawn = apart.map(() => random() - 0.5);
  const length = magnitude(drawn);
  if (length > zeroThreshold) return { unit: scaled(drawn, 1 / length), separation: 0 };
  return { unit: apart.map((_, axis) => (axis === 0 ? 1 : 0)), separation: 0 };
}

/**
 * The Euclidean length of a vector. It uses the same operations in the same order as Go, so that the result is
 * bit-for-bit the same.
 */
export function magnitude(vec: readonly number[]): number {
  let squares = 0;
  for (const component of vec) squares += component * component;
  return Math.sqrt(squares);
}

/** Adds `factor` times `b` to `a`. */
export function sum(a: readonly number[], b: readonly number[], factor = 1): readonly number[] {
  assertSameDimensions(a, b);
  return a.map((component, axis) => component + (b[axis] as number) * factor);
}

export function difference(a: readonly number[], b: readonly number[]): readonly number[] {
  return sum(a, b, -1);
}

function scaled(vec: readonly number[], factor: number): readonly number[] {
  return vec.map((component) => component * factor);
}

function assertSameDimensions(a: readonly number[], b: readonly number[]): void {
  if (a.length === b.length) return;
  throw new RangeError(`coordinates of ${a.length} and ${b.length} dimensions`);
}

/**
 * Truncates a time in seconds to whole nanoseconds. The last line converts the nanoseconds back to seconds in two
 * parts, so that the result is rounded exactly as in Go.
 */
function cutToNanoseconds(seconds: number): number {
  const nanoseconds = Math.max(
    -nanosecondsMax,
    Math.min(nanosecondsMax, Math.trunc(seconds * nanosecondsPerSecond)),
  );
  const rest = nanoseconds % nanosecondsPerSecond;
  return (nanoseconds - rest) / nanosecondsPerSecond + rest / nanosecondsPerSecond;
}
