/** The methods that explain what a node has seen: `history`, `at`, `why` and `recording`. */

import type { JournalEntry } from '../../journal/journal.ts';
import { FolkmootError } from '../../model/error.ts';
import type { Member } from '../../model/members/member.ts';
import { historyOf, membersAt } from './history.ts';
import type { HistoryOptions } from './history.ts';
import { refuseUnknown } from '../../options/known-options.ts';
import type { PointInTime } from '../../options/point-in-time.ts';
import { parseChoice } from '../options/option-values.ts';
import { memberName } from '../member-name.ts';
import type { NodeParts } from '../node-parts.ts';
import { explain } from './why.ts';
import type { Explanation } from './why.ts';

/** The options of `node.recording`. */
export interface RecordingOptions {
  /**
   * Which recording to return. `'present'` (default) selects the running engine. `'lost'` selects the last engine that
   * crashed; its recording ends with the input that caused the crash.
   */
  readonly of?: 'present' | 'lost' | undefined;
}

/** The methods of a node that explain what has happened in the cluster. See docs/operations/OBSERVING.md. */
export interface ObservingApi {
  /**
   * Returns the facts in the journal, oldest first. Each has a cause and a sequence number.
   *
   * @throws FolkmootError `ERR_OPTION` for an invalid filter.
   */
  history(options?: HistoryOptions): readonly JournalEntry[];
  /**
   * Returns `members` as they were at a given time: a `Date`, a `Temporal.Instant`, or Unix milliseconds. The
   * result includes every change that this node knew of by then. For a time before the node started, the map is
   * empty.
   *
   * @throws FolkmootError `ERR_OPTION` if the time is older than the journal. `details.reachesBackTo` is the earliest
   * time that the journal covers; raise `journalEntriesMax` to cover more.
   */
  at(time: PointInTime): ReadonlyMap<string, Member>;
  /**
   * Explains why a member has its status: for example, which probe failed, and which nodes suspected the member. The
   * result's `chain` has the steps as data, and `String(result)` gives readable text. The method never throws. If the
   * name is unknown, the result says so.
   */
  why(name: string): Explanation;
  /**
   * Returns a recording of the protocol's latest inputs (option `recorder`). To replay the inputs, use `replay` from
   * `folkmoot/testing`. The recording contains unencrypted names, addresses, tags and payloads, but no encryption keys.
   *
   * @throws FolkmootError `ERR_OPTION` if the recorder is off. `ERR_STATE` after shutdown, or if you pass `of: 'lost'`
   * and no engine has crashed. `ERR_WORKER` while the engine is restarting.
   */
  recording(options?: RecordingOptions): Promise<Uint8Array>;
}

export function observingOf({ options, projection, runtime }: NodeParts): ObservingApi {
  const { journal, lifecycle } = projection;
  return {
    history: (historyOptions = {}) => historyOf(journal, historyOptions),
    at: (time) => membersAt(journal, time),
    why: (name) => explain(journal, memberName(name), options.runtime.engine.name),
    async recording(recordingOptions = {}) {
      refuseUnknown('recording', recordingOptions, ['of']);
      const { of = 'present' } = recordingOptions;
      parseChoice('of', of, ['present', 'lost']);
      if (options.runtime.recorder === undefined) {
        const text = 'The flight recorder is off. Turn it on with createNode({ recorder: true }).';
        throw new FolkmootError('ERR_OPTION', text, { option: 'recorder', value: undefined });
      }
      if (of === 'present' && lifecycle.state === 'shutdown') {
        throw lifecycle.refusal('read the recording');
      }
      const bytes = await runtime.recording(of);
      if (bytes !== undefined) return bytes;
      const { state } = lifecycle;
      const text =
        of === 'lost'
          ? 'There is no recording of a crash, because no engine of this node has crashed.'
          : 'The engine of this node is not recorded.';
      throw new FolkmootError('ERR_STATE', text, { state });
    },
  };
}
