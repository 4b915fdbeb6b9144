/**
 * The part of a node that explains what it has seen: its history, earlier states, reasons for a status,
 * recordings.
 */

import type { JournalEntry } from '../diagnostics/journal/journal.ts';
import { FolkmootError } from '../model/error.ts';
import type { Member } from '../model/member.ts';
import { historyOf, membersAt } from './history.ts';
import type { HistoryOptions } from './history.ts';
import { checkLeniently } from './lenient-options.ts';
import { parseChoice } from './option-values.ts';
import type { NodeParts } from './node-parts.ts';
import { explain } from './why.ts';
import type { Explanation } from './why.ts';

export interface RecordingOptions {
  /**
   * `'present'` (default): the recording of the running engine. `'lost'`: that of the last engine that threw
   * an error and was replaced, up to the input at which it threw.
   */
  readonly of?: 'present' | 'lost' | undefined;
}

export interface ObservingApi {
  /**
   * The facts that the journal keeps, newest last, each with its cause and its index among all facts.
   *
   * @throws FolkmootError `ERR_OPTION`.
   */
  history(options?: HistoryOptions): readonly JournalEntry[];
  /**
   * `members` as they were at a given time (a `Date`, or milliseconds since the Unix epoch), according to
   * what is known now: a fact that this node learnt late counts from when it happened. Before the start of
   * the node there were no members.
   *
   * @throws FolkmootError `ERR_OPTION` for a time that the journal no longer covers; `details.reachesBackTo`
   *   is the earliest time that it does. A larger `journalEntriesMax` makes it reach further back.
   */
  at(time: Date | number): ReadonlyMap<string, Member>;
  /**
   * Explains why a member has its status: which node probed it, what the relays reported, the local health
   * score, which nodes suspected it, confirmed the suspicion and declared it dead, and which intent or
   * timeout was involved. `chain` is for programs; `explain()`, or the conversion to a string, gives a text
   * for people. Never throws: for an unknown name, the result says that it is unknown.
   */
  why(name: string): Explanation;
  /**
   * The recording of the flight recorder (option `recorder`), as bytes for `replay` of `folkmoot/testing`.
   * They contain names, addresses, tags and payloads in plain form, but no encryption keys.
   *
   * @throws FolkmootError `ERR_OPTION` if the recorder is off; `ERR_STATE` after shutdown, and for `'lost'`
   *   if no engine was lost; `ERR_WORKER` while a lost engine is being replaced.
   */
  recording(options?: RecordingOptions): Promise<Uint8Array>;
}

export function observingOf({ options, projection, runtime }: NodeParts): ObservingApi {
  const { journal, lifecycle } = projection;
  return {
    history: (historyOptions = {}) => historyOf(journal, historyOptions),
    at: (time) => membersAt(journal, time),
    why: (name) => explain(journal, name, options.runtime.engine.name),
    async recording(recordingOptions = {}) {
      checkLeniently('recording', recordingOptions, ['of'], options.logger);
      const { of = 'present' } = recordingOptions;
      parseChoice('of', of, ['present', 'lost']);
      if (options.runtime.recorder === undefined) {
        const text = 'The flight recorder is off. Turn it on with createNode({ recorder: true }).';
        throw new FolkmootError('ERR_OPTION', text, { option: 'recorder', value: undefined });
      }
      if (of === 'present' && lifecycle.state === 'shutdown') {
        throw lifecycle.error ?? lifecycle.refusal('read the recording');
      }
      const bytes = await runtime.recording(of);
      if (bytes !== undefined) return bytes;
      const { state } = lifecycle;
      const text =
        of === 'lost'
          ? 'No engine of this node has left a recording of its end: none threw.'
          : 'The engine of this node is not recorded.';
      throw new FolkmootError('ERR_STATE', text, { state });
    },
  };
}
