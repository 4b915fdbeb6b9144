/**
 * The one function that changes what a disk knows of a partition. `RowStore` calls it, and so does the explorer, which
 * gives it any input at any time. So the order and the timing of the inputs concern only progress.
 *
 * The caller must
 * - save a row before it publishes a `promised`, a `voted` or a `whole` of it, and never forget a row;
 * - take requests only while `copy` is `whole`;
 * - acquire from `sourcesFor`, and report the start and the success of `acquire` and `sync` as they happen.
 */

import {
  compareEpochs,
  fence,
  join,
  learn,
  lose,
  promise,
  receiversOf,
  restore,
  start,
  unfence,
  vote,
} from './agreement.ts';
import type { Ballot, Group, Member, ReceivedRows, Row } from './agreement.ts';

/** A row, and the running calls that can still change it. Only the row is saved. */
export interface DiskState {
  readonly row: Row;
  /** Whether an `acquire` has begun since the epoch or the copy has last changed. */
  readonly isAcquiring?: boolean | undefined;
  /** Whom the vote will name, if a `sync` has begun behind the fence since the row has last changed. */
  readonly sending?: Group | undefined;
}

export type Input =
  | { readonly type: 'learn' | 'fence' | 'unfence' | 'lose' }
  | { readonly type: 'promise'; readonly ballot: Ballot }
  /** `acquired` may be repeated until the copy counts. */
  | { readonly type: 'acquire-started' | 'acquired' }
  | { readonly type: 'sync-started'; readonly to: Group }
  | { readonly type: 'synced' | 'vote-without-sync' };

/** Returns `state` itself if the input changes nothing. */
export function step(
  self: Member,
  state: DiskState,
  received: ReceivedRows,
  input: Input,
): DiskState {
  const { row, isAcquiring, sending } = state;
  switch (input.type) {
    case 'learn':
      return withRow(state, learn(self, row, received));
    case 'promise':
      return withRow(state, promise(row, input.ballot));
    case 'acquire-started':
      return { ...state, isAcquiring: true };
    case 'acquired':
      if (!isAcquiring) return state;
      // At most one of the three applies.
      return withRow(state, join(self, start(self, restore(row)), received));
    case 'fence':
      return withRow(state, fence(row, received));
    case 'unfence':
      return withRow(state, unfence(row));
    case 'sync-started':
      // Most calls of `sync` are for no vote.
      if (!row.isFenced) return state;
      return { ...state, sending: receiversOf(row, received, [self, ...input.to]) };
    case 'synced':
      return sending === undefined ? state : withRow(state, vote(row, sending));
    case 'vote-without-sync':
      return withRow(state, vote(fence(row, received), receiversOf(row, received, [self])));
    // This includes a copy that has been acquired, and does not count yet.
    case 'lose':
      return { row: lose(row) };
    default:
      return input satisfies never;
  }
}

function withRow(state: DiskState, row: Row): DiskState {
  if (row === state.row) return state;
  const isSameCopy = compareEpochs(row, state.row) === 0 && row.copy === state.row.copy;
  return { row, isAcquiring: state.isAcquiring && isSameCopy, sending: undefined };
}
