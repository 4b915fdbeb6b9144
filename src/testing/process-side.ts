/** The hooks through which a simulated machine calls the process that hosts its engine. */

import type { Output } from '../core/output.ts';
import type { DownReason } from './node-view.ts';

export interface ProcessSide {
  /**
   * Called for each output of the engine. Returns `true` if the process handles the output, so that the simulation
   * skips it.
   */
  heard(output: Output): boolean;
  /** Called after a pause, when everything that arrived in the meantime was read. */
  resumed(): void;
  /** Called when the engine has stopped. The process has ended too, except with `thread-lost`. */
  stopped(reason: DownReason): void;
}
