/** The error of a failed simulation. It says what went wrong, and how to reproduce the failure. */

/** The number of trace lines that an error includes. They are taken from the end of the trace. */
export const failureTraceLines = 40;

/** The state of a simulation when it failed. */
export interface FailureContext {
  readonly seed: number;
  /** The virtual time of the failure, in ms. */
  readonly time: number;
  /** The last lines of the trace. */
  readonly trace: readonly string[];
  /** The script of the running scenario. Absent if no scenario was running. */
  readonly script?: string;
}

/** Thrown when an invariant is violated, an expectation is not met, or an engine throws. */
export class SimulationError extends Error {
  override readonly name = 'SimulationError';
  /** What went wrong. Unlike `message`, this text omits the seed, the time, the script and the trace. */
  readonly summary: string;
  readonly seed: number;
  readonly time: number;
  readonly trace: readonly string[];

  constructor(summary: string, context: FailureContext, options?: { readonly cause?: unknown }) {
    super(describe(summary, context), options);
    this.summary = summary;
    this.seed = context.seed;
    this.time = context.time;
    this.trace = context.trace;
  }
}

function describe(summary: string, context: FailureContext): string {
  const lines = [summary, `seed of the simulation: ${context.seed}; failed at ${context.time} ms`];
  if (context.script !== undefined) lines.push('scenario:', context.script);
  if (context.trace.length > 0) lines.push('last events:', ...context.trace);
  return lines.join('\n');
}
