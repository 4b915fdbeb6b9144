/** The hooks through which a simulated machine calls the process that hosts its engine. */

import type { Output } from '../core/output.ts';
import type { DownReason } from './node-view.ts';

export interface ProcessSide {
  /** Called for each output of the engine. Return `true` to tell the simulation that the output is handled. */
  heard(output: Output): boolean;
  /** Called after a pause, once the node has read all input that arrived during the pause. */
  resumed(): void;
  /** Called when the engine has stopped. The process keeps running only if `reason` is `thread-lost` or `stopped`. */
  stopped(reason: DownReason): void;
}
