/** Puts on a timeline each call of a server's `acquire`, `sync` and `release`, and how it has ended. */

import { isPromise } from 'node:util/types';

import type { ServiceInstance } from '../../../registry/api.ts';
import type { PartitionCalls } from '../../../registry/partitions/api.ts';
import { errorMessage } from '../../../utils/error-message.ts';
import { cutShort, duration } from '../line.ts';
import type { Outcome } from '../line.ts';
import type { Run } from '../run.ts';
import { formatText } from '../format-text.ts';

/** One process of a server, and the run that records it. */
export interface RecordedProcess {
  readonly run: Run;
  readonly server: string;
  /** Called when the process ends. */
  readonly endListeners: Set<() => void>;
}

const neverEnds: Outcome = { text: 'its process ends first', pattern: 'ends', isUnusual: true };

/** Returns functions that call those in `calls`, and return the very same values, so that the run stays the same. */
export function recordPartitionCalls(
  { run, server, endListeners }: RecordedProcess,
  service: string,
  calls: PartitionCalls,
): PartitionCalls {
  const record = (text: string, signal: AbortSignal, call: () => unknown): unknown => {
    const start = run.now;
    let outcome = cutShort;
    const end = (ending: Outcome): void => {
      endListeners.delete(died);
      if (outcome === cutShort && !run.hasEnded) outcome = ending;
    };
    const died = (): void => end(neverEnds);
    const took = (): string => `(${duration(run.now - start)})`;
    const unusual = (pattern: string): void =>
      end({ text: `${pattern} ${took()}`, pattern, isUnusual: true });
    const returned = (): void =>
      signal.aborted ? unusual('aborted') : end({ text: `done ${took()}`, pattern: 'done' });
    const failed = (error: unknown): void =>
      unusual(signal.aborted ? 'aborted' : `failed: ${formatText(errorMessage(error))}`);
    endListeners.add(died);
    run.add({ kind: 'partition', server, text: formatText(text), outcome: () => outcome });
    try {
      const result = call();
      // The `then` of any other object may start its work a second time.
      if (isPromise(result)) result.then(returned, failed);
      else returned();
      return result;
    } catch (error) {
      failed(error);
      throw error;
    }
  };
  const { sync } = calls;
  return {
    acquire(partition, context) {
      const { from, origin, signal } = context;
      const source = from.length > 0 ? `from ${namesOf(from)}` : `with origin ${origin}`;
      const text = `acquire ${service} ${partition} ${source}`;
      return record(text, signal, () => calls.acquire(partition, context));
    },
    sync:
      sync &&
      ((partition, context) => {
        const text = `sync ${service} ${partition} to ${namesOf(context.to)}`;
        return record(text, context.signal, () => sync.call(calls, partition, context));
      }),
    release: (partition, context) =>
      record(`release ${service} ${partition}`, context.signal, () =>
        calls.release(partition, context),
      ),
    saveNote: (text) => calls.saveNote?.(text),
  };
}

function namesOf(instances: readonly ServiceInstance[]): string {
  return instances.map(({ node }) => node).join(', ');
}
