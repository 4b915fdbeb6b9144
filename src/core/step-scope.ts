/** A subset of `Context`. The classes that `Context` imports use this subset, to avoid an import cycle. */

import type { Random } from '../utils/random.ts';
import type { DeadlineQueue } from './deadline-queue.ts';
import type { EngineOptions } from './options.ts';
import type { Output } from './output.ts';
import type { Roster } from './membership/roster.ts';
import type { Timer } from './timer.ts';

export interface StepScope {
  readonly options: EngineOptions;
  readonly random: Random;
  readonly now: number;
  readonly roster: Pick<Roster, 'size'>;
  readonly outputs: Output[];
  readonly deadlines: DeadlineQueue<Timer>;
  arm(delayMs: number, timer: Timer): void;
  noteThrottled(
    level: 'info' | 'warn' | 'error',
    text: string,
    fields: Readonly<Record<string, unknown>>,
  ): void;
}
