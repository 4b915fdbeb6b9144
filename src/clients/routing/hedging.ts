/** Hedging: a slow read request is also sent to another instance. Option names follow gRPC's proposal A6. */

import { integer, nested, wholeNumber } from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import { timerMsMax } from '../../utils/timer.ts';

/** Maximum number of times that hedging may send one request. gRPC has the same limit. */
const copiesMax = 5;

/** When a client also sends a slow request to another instance. The first response wins. */
export interface HedgingOptions {
  /**
   * How long to wait for a response before sending the request to another instance, in milliseconds. If you set this to
   * the 95th percentile of the latency, one request in twenty is sent twice.
   */
  readonly hedgingDelayMs: number;
  /** Maximum number of times that one request is sent, including the first time. Default 2, at most 5. */
  readonly maxAttempts?: number;
}

export type ResolvedHedging = Required<HedgingOptions>;

const parseFields = nested(
  {
    hedgingDelayMs: { parse: wholeNumber({ min: 0 }) },
    maxAttempts: integer(2, { min: 2, max: copiesMax }),
  } satisfies OptionTable<HedgingOptions>,
  '{ hedgingDelayMs: 50 }',
);

/** @throws FolkmootError `ERR_OPTION` for a value that is not valid, and for an unknown option. */
export function parseHedging(option: string, given: unknown): ResolvedHedging {
  const { hedgingDelayMs, ...others } = parseFields(option, given);
  return { hedgingDelayMs: Math.min(hedgingDelayMs, timerMsMax), ...others };
}

/** Whether an HTTP method is read-only (RFC 9110, 9.2.1), so that several instances may process the same request. */
export function isRead(method: string): boolean {
  return method === 'GET' || method === 'HEAD' || method === 'OPTIONS';
}

/** Calls `hedge` after each delay, until `maxAttempts` is reached. Returns a function that cancels the timer. */
export function scheduleHedges(options: ResolvedHedging, hedge: () => void): () => void {
  let attempts = 1;
  const timer = setInterval(() => {
    attempts += 1;
    if (attempts === options.maxAttempts) clearInterval(timer);
    hedge();
  }, options.hedgingDelayMs);
  return () => clearInterval(timer);
}
