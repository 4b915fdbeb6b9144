/** The memory limits of a flight recorder. */

/** Limits of the recorded inputs. When either is exceeded, the oldest inputs are dropped. */
export interface RecorderBounds {
  /** Maximum number of inputs to keep. An idle node has about 10 per second, whatever the size of the cluster. */
  readonly inputsMax: number;
  /**
   * Maximum number of encoded bytes to keep. An input has 60 to 150 on average, but a push/pull contains
   * every member.
   */
  readonly bytesMax: number;
}

/** Enough for two to three hours of an idle node. */
export const recorderDefaults: RecorderBounds = {
  inputsMax: 100_000,
  bytesMax: 16 * 1024 * 1024,
};
