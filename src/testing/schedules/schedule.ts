/** A schedule describes a cluster and its faults. The same schedule and code always give the same run. */

import { optionError } from '../../node/options/option-values.ts';
import type { Fault } from './fault.ts';
import { describeFault, joinNames, parseFault, splitNames } from './fault-words.ts';
import { namesOf } from './names.ts';

/** The key of the method that fast-check calls to print a value. */
const toStringMethod = Symbol.for('fast-check/toStringMethod');

const seedPattern = / \(seed (\d+)\)$/;

/** A `Schedule` as plain data: the servers, the seed and the faults in their order. */
export interface ScheduleInput {
  /** A list of server names, or the number of servers. */
  readonly nodes: number | readonly string[];
  readonly seed: number;
  readonly steps: readonly Fault[];
}

/** Holds a cluster's options and a list of faults. Call `startCluster(schedule, …)`, then `cluster.play(schedule)`. */
export class Schedule implements ScheduleInput {
  readonly nodes: readonly string[];
  readonly seed: number;
  readonly steps: readonly Fault[];

  constructor({ nodes, seed, steps }: ScheduleInput) {
    this.nodes = namesOf(nodes);
    this.seed = seed;
    this.steps = steps;
  }

  /**
   * Parses a schedule in the form that a failed test prints. For example:
   * `5 servers; n1 is cut off from the others; 6 s pass (seed 7)`
   *
   * @throws FolkmootError `ERR_OPTION`, which names the part that could not be parsed.
   */
  static parse(text: string): Schedule {
    const [, seed = '1'] = seedPattern.exec(text) ?? [];
    const [servers = '', ...clauses] = text.trim().replace(seedPattern, '').split(/;\s+/);
    const [, count] = /^(\d+) servers?$/.exec(servers) ?? [];
    const steps = clauses.map((clause) => {
      const fault = parseFault(clause);
      if (fault !== undefined) return fault;
      throw optionError(
        'schedule',
        clause,
        'Give the schedule exactly as a failed test prints it.',
      );
    });
    const nodes = count === undefined ? splitNames(servers) : Number(count);
    return new Schedule({ nodes, seed: Number(seed), steps });
  }

  /** Formats the schedule as text that {@link Schedule.parse} accepts. */
  toString(): string {
    const { length } = this.nodes;
    const isCounted = namesOf(length).every((name, index) => name === this.nodes[index]);
    const servers = isCounted
      ? `${length} server${length === 1 ? '' : 's'}`
      : joinNames(this.nodes);
    const clauses = this.steps.map((step) => describeFault(step));
    return `${[servers, ...clauses].join('; ')} (seed ${this.seed})`;
  }

  [toStringMethod](): string {
    return this.toString();
  }
}
