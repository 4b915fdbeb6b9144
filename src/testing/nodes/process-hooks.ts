/** The hooks through which a simulated machine calls the process that hosts its engine. */

import type { OutputListener } from '../../workers/dispatch.ts';
import type { DownReason } from './node-view.ts';

export interface ProcessHooks {
  readonly listener: OutputListener;
  /** Called after a pause, once the node has read all input that arrived during the pause. */
  resumed(): void;
  /** Called when the engine has stopped. The process keeps running only if `reason` is `thread-lost` or `stopped`. */
  stopped(reason: DownReason): void;
}
