/** The constants of Vivaldi, the network coordinate algorithm. All nodes must use the same values as Serf. */

export interface CoordinateConfig {
  /** Number of Euclidean dimensions, without the extra `height` component. */
  readonly dimensions: number;
  /** Maximum error estimate of a coordinate. A new node starts with this value. */
  readonly errorMax: number;
  /** Maximum weight of one round-trip sample in the error estimate (c_e in the Vivaldi paper). */
  readonly errorGain: number;
  /** Maximum distance that one sample moves the coordinate, as a fraction of the prediction error (Vivaldi's c_c). */
  readonly forceGain: number;
  /** Number of samples that the adjustment term is averaged over. The value 0 turns the adjustment off. */
  readonly adjustmentWindow: number;
  /** Minimum Vivaldi height: the part of the latency that all paths to a node share. */
  readonly heightMinSeconds: number;
  /** Number of recent round-trip times per node from which the latency filter takes the median. */
  readonly latencyFilterSize: number;
  /** Controls the gravity that pulls coordinates towards the origin to prevent drift. Larger values mean less pull. */
  readonly gravityRho: number;
}

/** The Vivaldi constants that Serf uses. */
export const defaultCoordinateConfig: CoordinateConfig = Object.freeze({
  dimensions: 8,
  errorMax: 1.5,
  errorGain: 0.25,
  forceGain: 0.25,
  adjustmentWindow: 20,
  heightMinSeconds: 10e-6,
  latencyFilterSize: 3,
  gravityRho: 150,
});
