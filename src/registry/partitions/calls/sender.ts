/** Runs the writes and reads of one service, and makes the holders catch up that have missed a write. */

import { FolkmootError } from '../../../model/error.ts';
import { admitSignal } from '../../../node/abort.ts';
import { fieldsOf } from '../../../options/known-options.ts';
import { optionError } from '../../../options/option-error.ts';
import { parseInteger } from '../../../options/parse-option.ts';
import { timerMsMax } from '../../../utils/timer.ts';
import type { Clock } from '../../clock.ts';
import type { AskHolder, QuorumOptions } from '../api.ts';
import { copiesMax } from '../claims/claim.ts';
import { QuorumCall } from './quorum-call.ts';
import type { CallContext, CallOptions, Holder } from './quorum-call.ts';

export interface SenderOptions {
  readonly service: string;
  readonly clock: Clock;
  copies(): number;
  /** Throws once the partitions are closed. */
  holdersOf(partition: number): readonly Holder[];
}

export const quorumCallsMax = 16_384;
const timeoutMsDefault = 30_000;
/** The writes that are missed within this time share one catch-up. */
const catchUpMs = 100;

export class Sender {
  readonly #options: SenderOptions;
  readonly #context: CallContext;
  /** The calls that have no result yet. */
  readonly #calls = new Set<Pick<QuorumCall<unknown>, 'abort'>>();
  /** By partition and reached holders, the catch-ups that wait or run, each with the latest write that it has yet to cover. */
  readonly #catchUps = new Map<string, { missed: AskHolder<unknown> | undefined }>();

  constructor(options: SenderOptions) {
    this.#options = options;
    this.#context = { ...options, openRequests: new Map(), repeaters: new Map() };
  }

  send<T>(
    kind: 'write' | 'read',
    partition: number,
    ask: AskHolder<T>,
    options: QuorumOptions = {},
  ): Promise<T[]> {
    if (typeof ask !== 'function') throw optionError('ask', ask, 'Give a function.');
    const { timeoutMs, holdersMin } = parseOptions(options);
    if (this.#calls.size >= quorumCallsMax) {
      const message = `${quorumCallsMax} writes and reads of ${this.#options.service} are waiting already. Await them.`;
      throw new FolkmootError('ERR_OVERLOAD', message, { limit: 'quorumCallsMax' });
    }
    // Two holders keep a record off a single disk. And without a group, a holder that is cut off takes itself for the only one.
    const two = Math.min(2, this.#options.copies());
    const withGroup = holdersMin ?? (kind === 'write' ? two : 1);
    const plan: CallOptions<T> = {
      kind,
      partition,
      ask,
      timeoutMs,
      holdersMin: { withGroup, withoutGroup: holdersMin ?? two },
      holders: () => this.#options.holdersOf(partition),
      missedOne: (reached) => {
        // A write that has failed counts too, or the copies would differ for ever.
        if (kind === 'write' && reached.length > 0) void this.#catchUp(partition, reached, ask); // Never rejects.
      },
    };
    return this.#run(plan, options.signal);
  }

  close(reason: Error): void {
    for (const call of this.#calls) call.abort(reason);
  }

  async #run<T>(plan: CallOptions<T>, signal?: AbortSignal): Promise<T[]> {
    const call = new QuorumCall(this.#context, plan);
    const onAbort = (): void => call.abort(signal?.reason);
    this.#calls.add(call);
    signal?.addEventListener('abort', onAbort);
    try {
      return await call.run();
    } finally {
      this.#calls.delete(call);
      signal?.removeEventListener('abort', onAbort);
    }
  }

  /** Asks the holders that have a write to sync. The program's `ask` is the only way to them, so it repeats the write. */
  async #catchUp(partition: number, reached: readonly string[], ask: AskHolder<unknown>) {
    const name = `${partition} ${reached.toSorted().join()}`;
    const isRunning = this.#catchUps.has(name);
    const catchUp = this.#catchUps.getOrInsert(name, { missed: undefined });
    catchUp.missed = ask;
    if (isRunning) return;
    while (catchUp.missed !== undefined) {
      await new Promise<void>((resolve) => this.#options.clock.after(catchUpMs, resolve));
      const plan: CallOptions<unknown> = {
        kind: 'catch-up',
        partition,
        ask: catchUp.missed,
        timeoutMs: timeoutMsDefault,
        holdersMin: { withGroup: 1, withoutGroup: 1 },
        holders: () =>
          this.#options.holdersOf(partition).filter(({ key }) => reached.includes(key)),
      };
      catchUp.missed = undefined;
      // If they cannot be reached, they will leave the list of holders or return to it. Both make them sync.
      await this.#run(plan).catch(() => undefined);
    }
    this.#catchUps.delete(name);
  }
}

function parseOptions(options: QuorumOptions): { timeoutMs: number; holdersMin?: number } {
  const known = ['timeoutMs', 'holdersMin', 'signal'] as const;
  const given = fieldsOf('options', options, { known, example: '{ timeoutMs: 5_000 }' });
  admitSignal(options.signal);
  const timeoutRange = { min: 1, max: timerMsMax };
  const timeoutMs = parseInteger('timeoutMs', given.timeoutMs ?? timeoutMsDefault, timeoutRange);
  if (given.holdersMin === undefined) return { timeoutMs };
  const holdersMin = parseInteger('holdersMin', given.holdersMin, { min: 1, max: copiesMax });
  return { timeoutMs, holdersMin };
}
