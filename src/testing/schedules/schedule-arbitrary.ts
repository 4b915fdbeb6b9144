/** Connects the drawing and the shrinking of schedules to fast-check. */

import * as fc from 'fast-check';

import { drawSteps } from './draw-steps.ts';
import type { Dice, DrawLimits } from './draw-steps.ts';
import { FaultModel } from './fault-model.ts';
import type { FaultRequest } from './fault-model.ts';
import { Schedule } from './schedule.ts';
import { simplerThan } from './shrink.ts';
import type { Progress, ShrinkLimits } from './shrink.ts';

export interface ScheduleParts {
  readonly setups: fc.Arbitrary<Pick<Schedule, 'nodes' | 'seed'>>;
  readonly requests: fc.Arbitrary<FaultRequest>;
  readonly limits: DrawLimits & ShrinkLimits;
}

/** fast-check's bias towards small values would draw the same few seeds and servers again and again. */
const noBias = undefined;

export class ScheduleArbitrary extends fc.Arbitrary<Schedule> {
  readonly #parts: ScheduleParts;

  constructor(parts: ScheduleParts) {
    super();
    this.#parts = parts;
  }

  generate(source: fc.Random): fc.Value<Schedule> {
    const { setups, requests, limits } = this.#parts;
    const { nodes, seed } = setups.generate(source, noBias).value;
    const dice: Dice = {
      random: () => source.nextInt(0, 2 ** 30 - 1) / 2 ** 30,
      request: () => requests.generate(source, noBias).value,
    };
    const steps = drawSteps(new FaultModel(nodes, limits), dice, limits);
    return new fc.Value(new Schedule({ nodes, seed, steps }), undefined);
  }

  /** A schedule that the user gives in `examples` is not shrunk. */
  canShrinkWithoutContext(_value: unknown): _value is Schedule {
    return false;
  }

  /** `context` is what {@link ScheduleArbitrary.generate} or an earlier call has put beside `failed`. */
  *shrink(failed: Schedule, context: unknown): Generator<fc.Value<Schedule>> {
    const before = context as Progress | undefined;
    for (const { schedule, progress } of simplerThan(failed, this.#parts.limits, before)) {
      yield new fc.Value(schedule, progress);
    }
  }
}
