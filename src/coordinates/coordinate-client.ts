/** Updates the network coordinate of one node from the round-trip times that the node measures. */

import type { Random } from '../utils/random.ts';
import type { CoordinateConfig } from './coordinate-config.ts';
import type { Coordinate } from './coordinate.ts';
import {
  applyForce,
  areCompatible,
  distance,
  isValidCoordinate,
  originCoordinate,
  rawDistance,
} from './coordinate.ts';
import { LatencyFilter } from './latency-filter.ts';

/** Whether a coordinate was accepted (`taken`), or why it was rejected. */
export type CoordinateVerdict =
  'taken' | 'wrong-dimensions' | 'not-a-coordinate' | 'round-trip-out-of-range';

/** Maximum valid round-trip time. A longer time comes from a jump of the clock, not from the network. */
export const rttSecondsMax = 10;

/** Minimum value of a divisor (a round-trip time or a sum of errors). It prevents division by zero. */
const zeroThreshold = 1e-6;

export interface CoordinateClientOptions {
  readonly config: CoordinateConfig;
  readonly random: Random;
  /** Maximum number of nodes whose round-trip times are stored. */
  readonly nodesMax: number;
}

/**
 * The Vivaldi algorithm for one node. Apart from randomness, the same updates give exactly the same coordinate as in
 * Serf. This class is stricter than Serf in two ways:
 * - It rejects a coordinate with a negative error or height. No correct node has such a coordinate, and accepting it
 *   would move this node far away from the cluster.
 * - A reset also clears the adjustment samples. Otherwise the infinite sample that caused the reset would cause another
 *   reset at each of the next 20 updates.
 */
export class CoordinateClient {
  readonly #config: CoordinateConfig;
  readonly #random: Random;
  readonly #origin: Coordinate;
  readonly #latencies: LatencyFilter;
  readonly #adjustments: Float64Array;
  #adjustmentIndex = 0;
  #coordinate: Coordinate;
  #resets = 0;

  /** Throws a `RangeError` if `config.dimensions` is less than 1. */
  constructor({ config, random, nodesMax }: CoordinateClientOptions) {
    if (config.dimensions < 1) throw new RangeError('a coordinate needs at least one dimension');
    this.#config = config;
    this.#random = random;
    this.#origin = originCoordinate(config);
    this.#coordinate = this.#origin;
    this.#latencies = new LatencyFilter(config.latencyFilterSize, nodesMax);
    this.#adjustments = new Float64Array(config.adjustmentWindow);
  }

  get coordinate(): Coordinate {
    return this.#coordinate;
  }

  /** Number of times that the coordinate became invalid and was reset to the origin. */
  get resets(): number {
    return this.#resets;
  }

  /** Replaces this node's coordinate. The new coordinate is validated in the same way as in {@link update}. */
  set(coordinate: Coordinate): CoordinateVerdict {
    const verdict = this.#judge(coordinate);
    if (verdict === 'taken') this.#coordinate = coordinate;
    return verdict;
  }

  /** Updates this node's coordinate from a round-trip time measured to `node`. `other` is the coordinate of `node`. */
  update(node: string, other: Coordinate, rttSeconds: number): CoordinateVerdict {
    const verdict = this.#judge(other);
    if (verdict !== 'taken') return verdict;
    // Zero is valid, because a round trip can be shorter than the clock's resolution. NaN fails both comparisons.
    if (!(rttSeconds >= 0 && rttSeconds <= rttSecondsMax)) return 'round-trip-out-of-range';
    const medianSeconds = this.#latencies.sample(node, rttSeconds);
    this.#approach(other, medianSeconds);
    this.#adjust(other, medianSeconds);
    this.#gravitate();
    if (!isValidCoordinate(this.#coordinate)) this.#reset();
    return verdict;
  }

  /** The estimated round-trip time to `other` in seconds. Throws a `RangeError` if the dimensions differ. */
  distanceTo(other: Coordinate): number {
    return distance(this.#coordinate, other);
  }

  /** Removes the round-trip times that are stored for `node`. Called when that node is gone. */
  forget(node: string): void {
    this.#latencies.forget(node);
  }

  #judge(other: Coordinate): CoordinateVerdict {
    if (!areCompatible(this.#origin, other)) return 'wrong-dimensions';
    const isOne = isValidCoordinate(other) && other.error >= 0 && other.height >= 0;
    return isOne ? 'taken' : 'not-a-coordinate';
  }

  /**
   * Moves this node's coordinate by Vivaldi's spring force. The move is larger if this coordinate has a high error
   * estimate and `other` has a low error estimate.
   */
  #approach(other: Coordinate, rttSeconds: number): void {
    const { errorGain, errorMax, forceGain } = this.#config;
    const { error } = this.#coordinate;
    const measured = Math.max(rttSeconds, zeroThreshold);
    const estimated = this.distanceTo(other);
    const wrongness = Math.abs(estimated - measured) / measured;
    const weight = error / Math.max(error + other.error, zeroThreshold);
    const nextError = errorGain * weight * wrongness + error * (1 - errorGain * weight);
    this.#coordinate = applyForce(
      { ...this.#coordinate, error: Math.min(nextError, errorMax) },
      { other, forceSeconds: forceGain * weight * (measured - estimated) },
      this.#config,
      this.#random,
    );
  }

  /**
   * Updates the adjustment term. Each sample is a measured round-trip time minus the unadjusted distance. The term is
   * half the mean of the recent samples, because a distance includes the adjustments of both nodes.
   */
  #adjust(other: Coordinate, rttSeconds: number): void {
    const size = this.#adjustments.length;
    if (size === 0) return;
    this.#adjustments[this.#adjustmentIndex] = rttSeconds - rawDistance(this.#coordinate, other);
    this.#adjustmentIndex = (this.#adjustmentIndex + 1) % size;
    const sum = this.#adjustments.reduce((total, sample) => total + sample, 0);
    this.#coordinate = { ...this.#coordinate, adjustment: sum / (2 * size) };
  }

  /**
   * Pulls the coordinate towards the origin. Without this pull, all coordinates could drift in the same direction.
   * Measurements cannot correct such a drift, because the distances between the nodes stay the same.
   */
  #gravitate(): void {
    const pull = distance(this.#origin, this.#coordinate) / this.#config.gravityRho;
    this.#coordinate = applyForce(
      this.#coordinate,
      { other: this.#origin, forceSeconds: -1 * (pull * pull) },
      this.#config,
      this.#random,
    );
  }

  #reset(): void {
    this.#resets += 1;
    this.#coordinate = this.#origin;
    this.#adjustments.fill(0);
  }
}
