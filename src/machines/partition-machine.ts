/** The life of one partition on one instance: from fetching its data to deleting it. */

import { setup } from 'xstate';

/** The state of a partition on this instance. It takes requests in the states `held`, `surplus` and `replaced`. */
export type PartitionState =
  /** The instance has no data of the partition. */
  | 'absent'
  /** The instance should own the partition. `acquire` waits for its turn, or for a holder to return. */
  | 'wanted'
  /** `acquire` is running, or waits for a retry. */
  | 'acquiring'
  /** The instance owns the partition, and has its data. */
  | 'held'
  /** The instance has the data, but no longer owns the partition. Not all owners hold it yet. */
  | 'surplus'
  /** All owners hold the partition. The instance still takes requests, while the clients learn of the owners. */
  | 'replaced'
  /** The instance takes no more requests, and calls `sync` for the last time. */
  | 'handing-over'
  /** The instance takes no requests, but keeps its data, until enough others hold the partition and have been sent it. */
  | 'dormant'
  /** `release` is running, or waits for a retry. */
  | 'releasing';

/** The events of `partitionMachine`. The first three describe the cluster, and may be sent any number of times. */
export type PartitionEvent =
  /** This instance is an owner. */
  | { readonly type: 'assigned' }
  /** This instance is not an owner, and some owner does not hold the partition. */
  | { readonly type: 'unassigned' }
  /**
   * This instance is not an owner, and all owners hold the partition. `isEnough` says that there are as many owners as
   * `copies`, and that `sync` has reached them.
   */
  | { readonly type: 'covered'; readonly isEnough: boolean }
  /** The instance has found data of the partition on its disk. */
  | { readonly type: 'stored' }
  /** The call that the state waits for has started. */
  | { readonly type: 'started' }
  /** That call has succeeded. */
  | { readonly type: 'succeeded' }
  /** That call has failed, and will be retried. */
  | { readonly type: 'failed' };

// This value is never read at run time. XState infers the machine's types from it.
const types = {} as { events: PartitionEvent };

/**
 * The life of one partition on one instance. The usual way is `absent`, `wanted`, `acquiring`, `held`, and later
 * `surplus`, `replaced`, `handing-over`, `dormant`, `releasing`, `absent`. The only way to `held` from a state without
 * data is a successful `acquire`, and the only way to `releasing` is the event `covered` with `isEnough`.
 */
export const partitionMachine = setup({
  types,
  guards: { isEnough: ({ event }) => event.type === 'covered' && event.isEnough },
}).createMachine({
  id: 'partition',
  initial: 'absent',
  states: {
    absent: { on: { assigned: 'wanted', stored: 'dormant' } },
    wanted: { on: { started: 'acquiring', unassigned: 'absent', covered: 'absent' } },
    // An aborted `acquire` may leave data behind, which must be synced and then released.
    acquiring: { on: { succeeded: 'held', unassigned: 'dormant', covered: 'dormant' } },
    held: { on: { unassigned: 'surplus', covered: 'surplus' } },
    surplus: { on: { assigned: 'held', covered: 'replaced' } },
    replaced: { on: { started: 'handing-over', assigned: 'held', unassigned: 'surplus' } },
    'handing-over': {
      on: { succeeded: 'dormant', failed: 'replaced', assigned: 'held', unassigned: 'surplus' },
    },
    dormant: { on: { assigned: 'acquiring', covered: { guard: 'isEnough', target: 'releasing' } } },
    releasing: {
      on: {
        succeeded: 'absent',
        assigned: 'acquiring',
        unassigned: 'dormant',
        covered: [{ guard: 'isEnough' }, { target: 'dormant' }],
      },
    },
  },
});
