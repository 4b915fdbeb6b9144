/** The input of `checkMachine`. Its defaults are those of a registry's checks. */

import { checkDefaults, ttlDefaults } from '../options/machine-defaults.ts';
import { oneOf } from '../options/option-table.ts';
import type { Parse } from '../options/option-table.ts';
import type { CheckStatus } from '../model/services/service.ts';
import { amount, readInput, share } from './machine-input.ts';
import type { MachineInput } from './machine-input.ts';

/** The options of a check. Times are in milliseconds. `MachineInput<CheckMachineInput>` makes each of them optional. */
export interface CheckMachineInput {
  /** Time from the start of one run to the start of the next. A slow run delays the next run. */
  readonly intervalMs: number;
  /** Maximum duration of a run. A longer run is aborted and counts as critical. */
  readonly timeoutMs: number;
  /** Random variation of the interval, as a fraction (0 to 1) of `intervalMs`. */
  readonly jitter: number;
  /** Number of consecutive good results (passing or warning) after which a critical check recovers. */
  readonly rise: number;
  /** Number of consecutive critical results after which a check becomes critical. */
  readonly fall: number;
  /**
   * Number of consecutive critical results after which a passing check changes to `warning`. After `fall` such results,
   * the check becomes critical. By default, there is no `warning` stage.
   */
  readonly fallToWarning?: number | undefined;
  /**
   * Maximum number of quick retries of a new check, at intervals of {@link checkRetryMs}. The quick retries stop as
   * soon as the check's status is `passing` or `warning`. Default 0.
   */
  readonly startRuns?: number | undefined;
  /** The status before the first result. The first result sets the status directly: `rise` and `fall` do not apply. */
  readonly initialStatus: CheckStatus;
  /** How long the check can stay `critical` before the machine ends in `expired`. `undefined` means no limit. */
  readonly deregisterCriticalAfterMs: number | undefined;
  /**
   * Maximum time between two `report` events of a TTL check. After this time, a critical result is recorded.
   * `undefined` for a check that runs by itself.
   */
  readonly ttlMs: number | undefined;
  /** How long to wait for the first report: the part of the TTL that remains at the start. Default `ttlMs`. */
  readonly ttlLeftMs?: number | undefined;
  /** Maximum timer delay. The value must not exceed the limit of the XState clock. Default {@link checkDelayMsMax}. */
  readonly delayMsMax?: number | undefined;
  /**
   * The last status of an earlier check. Set this field to resume that check. In a resumed check, `rise` and `fall`
   * also apply to the first result.
   */
  readonly resumed: CheckStatus | undefined;
  /** The seed of the jitter; the same seed gives the same intervals. Default 0. */
  readonly seed: number;
  /** Any value that identifies what to check. The machine passes it to the actors named `turn` and `run`. */
  readonly subject?: unknown;
}

const status = oneOf<CheckStatus>(['passing', 'warning', 'critical']);

const fields: Record<Exclude<keyof CheckMachineInput, 'seed' | 'subject'>, Parse<unknown>> = {
  intervalMs: amount,
  timeoutMs: amount,
  jitter: share,
  rise: amount,
  fall: amount,
  fallToWarning: amount,
  startRuns: amount,
  initialStatus: status,
  deregisterCriticalAfterMs: amount,
  ttlMs: amount,
  ttlLeftMs: amount,
  delayMsMax: amount,
  resumed: status,
};

/** @throws FolkmootError `ERR_OPTION`. */
export function readCheckInput(input: MachineInput<CheckMachineInput>): CheckMachineInput {
  const hasTtl = (input?.ttlMs ?? undefined) !== undefined;
  const defaults = {
    ...checkDefaults,
    ...(hasTtl && ttlDefaults),
    timeoutMs: Math.min(checkDefaults.timeoutMs, Number(input?.intervalMs) || Infinity),
    ttlMs: undefined,
    resumed: undefined,
  };
  return { ...readInput(input, defaults, fields), seed: input?.seed ?? 0 };
}
