/** An engine that returns the outputs which a test gives it, and records its inputs. */

import type { EngineStats } from '../../../src/core/engine-stats.ts';
import type { Input } from '../../../src/core/input.ts';
import type { Checkpoint } from '../../../src/core/options.ts';
import type { Output } from '../../../src/core/output.ts';
import { Tally } from '../../../src/core/tally.ts';
import { evolve } from '../../../src/model/members/evolve.ts';
import type { Member } from '../../../src/model/members/member.ts';
import type { SimulatedEngine } from '../../../src/testing/nodes/world.ts';
import type { DrivenEngine } from '../../../src/workers/driver.ts';

export class FakeEngine implements DrivenEngine, SimulatedEngine {
  readonly steps: { readonly input: Input; readonly now: number }[] = [];
  readonly members = new Map<string, Member>();
  readonly clocks = { memberTime: 1, eventTime: 1, queryTime: 1 };
  readonly coordinates: DrivenEngine['coordinates'] = new Map();
  readonly localState = 'alive';
  catalogue: DrivenEngine['catalogue'];
  deadline = Infinity;
  gossipRounds = 0;
  /** The size of the queue of broadcasts, as `stats` reports it. */
  queued = 0;
  /** Returns the outputs of each step. */
  react: (input: Input, now: number) => readonly Output[] = () => [];

  get timeoutAt(): number {
    return this.deadline;
  }

  step(input: Input, now: number): readonly Output[] {
    this.steps.push({ input, now });
    if (input.kind === 'timer' && this.deadline <= now) this.deadline = Infinity;
    const outputs = this.react(input, now);
    for (const output of outputs) if (output.kind === 'fact') evolve(this.members, output.fact);
    return outputs;
  }

  checkpoint(): Checkpoint {
    return { members: [...this.members.values()], ...this.clocks };
  }

  stats(): EngineStats {
    return { ...idleStats(), nodeQueue: this.queued };
  }

  /** The kinds of all inputs so far. */
  kinds(): string[] {
    return this.steps.map(({ input }) => input.kind);
  }

  /** The inputs of one kind so far. */
  inputs<K extends Input['kind']>(kind: K): readonly Extract<Input, { kind: K }>[] {
    return this.steps
      .map(({ input }) => input)
      .filter((input): input is Extract<Input, { kind: K }> => input.kind === kind);
  }
}

/** The statistics of an engine that is alone and has done nothing. */
export function idleStats(): EngineStats {
  return {
    members: 1,
    failed: 0,
    left: 0,
    healthScore: 0,
    incarnation: 1,
    memberTime: 1,
    eventTime: 1,
    queryTime: 1,
    nodeQueue: 0,
    intentQueue: 0,
    eventQueue: 0,
    queryQueue: 0,
    timers: 0,
    exchanges: 0,
    tethers: 0,
    probes: 0,
    probesFailed: 0,
    refutations: 0,
    coordinateResets: 0,
    coordinatesRejected: 0,
    measures: new Tally().measures,
    drops: {},
  };
}
