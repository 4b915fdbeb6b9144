/** The hooks through which a simulated machine calls the process that hosts its engine. */

import type { Output } from '../core/output.ts';
import type { DownReason } from './node-view.ts';

export interface ProcessSide {
  /** Called for each output of the engine. Return `true` if it was handled, so that the simulation skips it. */
  heard(output: Output): boolean;
  /** Called after a pause, once the node has read all input that arrived during the pause. */
  resumed(): void;
  /** Called when the engine has stopped. The process has ended too, unless `reason` is `thread-lost`. */
  stopped(reason: DownReason): void;
}
