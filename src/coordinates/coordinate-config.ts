/** The constants of Vivaldi. All nodes of a cluster must agree on them, so only Serf's values are used. */

export interface CoordinateConfig {
  /** Number of Euclidean dimensions. The height is not counted. */
  readonly dimensions: number;
  /** The error of a new node, which is also the maximum error. */
  readonly errorMax: number;
  /** Maximum weight of one sample in the error (c_e in the Vivaldi paper). */
  readonly errorGain: number;
  /** Maximum fraction of the prediction error by which one sample moves the coordinate (c_c in the Vivaldi paper). */
  readonly forceGain: number;
  /** Number of samples that the adjustment term is averaged over. The value 0 turns the adjustment off. */
  readonly adjustmentWindow: number;
  /** Minimum Vivaldi height: the part of the latency that all paths to a node share. */
  readonly heightMinSeconds: number;
  /** How many recent round trips per node are used for the median. */
  readonly latencyFilterSize: number;
  /**
   * Controls the pull towards the origin, which stops the coordinates from drifting. A larger value weakens the pull.
   */
  readonly gravityRho: number;
}

/** Serf's values. */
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
