/** Reads the journal of membership changes. Lists past changes, and rebuilds the member list of an earlier time. */

import type { Journal, JournalEntry } from '../../journal/journal.ts';
import { timeText } from '../../journal/time-text.ts';
import { FolkmootError } from '../../model/error.ts';
import type { FactKind } from '../../model/members/fact.ts';
import type { Member } from '../../model/members/member.ts';
import { parseTime } from '../../options/point-in-time.ts';
import type { PointInTime } from '../../options/point-in-time.ts';
import { serializableMap } from '../../streams/json.ts';
import { optionError, refuseUnknown } from '../options/option-values.ts';

/** The filters of `node.history`. A recorded change is returned only if it matches all filters. */
export interface HistoryOptions {
  /** Selects only the changes of the node with this name. */
  readonly name?: string | undefined;
  /** Selects only the changes at or after this time: a `Date`, a `Temporal.Instant`, or Unix milliseconds. */
  readonly since?: PointInTime | undefined;
  /** Selects only the changes of these kinds. */
  readonly kinds?: readonly FactKind[] | undefined;
}

/**
 * Returns the changes in the journal that match the filters, newest last.
 *
 * @throws FolkmootError `ERR_OPTION`.
 */
export function historyOf(journal: Journal, options: HistoryOptions = {}): readonly JournalEntry[] {
  refuseUnknown('history', options, ['name', 'since', 'kinds']);
  const { name, since, kinds } = options;
  const sinceAt = since === undefined ? -Infinity : parseTime('history.since', since);
  const wanted = kinds === undefined ? undefined : parseKinds(kinds);
  const entries = name === undefined ? journal.entries : journal.about(name);
  return entries.filter(
    ({ fact }) => fact.at >= sinceAt && (wanted === undefined || wanted.has(fact.kind)),
  );
}

/**
 * Reconstructs the member list at a given time. Returns a new map, which the caller may change.
 *
 * @throws FolkmootError `ERR_OPTION` if the time is invalid or older than the journal. `details.reachesBackTo` is the
 * earliest time that the journal covers.
 */
export function membersAt(journal: Journal, time: PointInTime): ReadonlyMap<string, Member> {
  const at = parseTime('time', time);
  const { baseAt, entriesMax } = journal;
  if (baseAt !== undefined && at < baseAt) {
    const message = `The journal goes back to ${timeText(baseAt)} (${baseAt}) only, and was asked for ${timeText(at)}. A larger journalEntriesMax (it is ${entriesMax}) reaches further from the next start on.`;
    const details = { option: 'time', value: at, reachesBackTo: baseAt };
    throw new FolkmootError('ERR_OPTION', message, details);
  }
  const members = journal.at(at);
  for (const [name, { memberState }] of members) if (memberState === 'none') members.delete(name);
  return serializableMap(members);
}

// All kinds of recorded changes. An object is used instead of an array, so that the compiler detects a missing kind.
const factKinds: ReadonlySet<string> = new Set(
  Object.keys({
    'node-joined': 0,
    'node-refreshed': 0,
    'node-refuted': 0,
    'node-suspected': 0,
    'suspicion-confirmed': 0,
    'node-failed': 0,
    'node-left': 0,
    'node-forgotten': 0,
    'name-conflicted': 0,
    'member-joined': 0,
    'member-updated': 0,
    'member-leaving': 0,
    'member-stayed': 0,
    'member-time-advanced': 0,
    'member-left': 0,
    'member-failed': 0,
    'member-reaped': 0,
  } satisfies Record<FactKind, 0>),
);

function parseKinds(kinds: unknown): ReadonlySet<unknown> {
  const known = `Known are: ${[...factKinds].join(', ')}.`;
  if (!Array.isArray(kinds)) throw optionError('history.kinds', kinds, `Give a list. ${known}`);
  for (const kind of kinds as readonly unknown[]) {
    if (typeof kind !== 'string' || !factKinds.has(kind)) {
      throw optionError('history.kinds', kind, known);
    }
  }
  return new Set(kinds);
}
