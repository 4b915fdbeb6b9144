/** The memory limits of a flight recorder. */

/** Limits on the engine inputs that a flight recorder keeps. Beyond either limit, the oldest inputs are dropped. */
export interface RecorderBounds {
  /** Maximum number of inputs to keep. An idle node gets about 10 inputs per second, in a cluster of any size. */
  readonly inputsMax: number;
  /**
   * Maximum total size of the encoded inputs. An input takes 60 to 150 bytes on average. A push/pull is larger, because
   * it contains every member.
   */
  readonly bytesMax: number;
}

/** The default limits. They are enough to record an idle node for two to three hours. */
export const recorderDefaults: RecorderBounds = {
  inputsMax: 100_000,
  bytesMax: 16 * 1024 * 1024,
};
