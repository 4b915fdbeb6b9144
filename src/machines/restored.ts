/** Tells a machine that it was restored from a persisted snapshot. XState restarts actors then, but no timers. */

import type { ActorLogic, EventObject, Snapshot } from 'xstate';

type RestoredSnapshot = Snapshot<null> & { readonly isRestored?: true };

/** The child actor that tells a machine that it was restored from a persisted snapshot. */
// An interface has a name of its own. The declarations of the machines could not name all of XState's type arguments.
export interface RestoredLogic extends ActorLogic<RestoredSnapshot, EventObject, undefined> {}

/** An actor that does nothing, unless it is restored. Then it is done as soon as it starts. */
export const restored: RestoredLogic = {
  getInitialSnapshot: () => ({ status: 'active', output: undefined, error: undefined }),
  getPersistedSnapshot: (snapshot) => snapshot,
  restoreSnapshot: (snapshot) => ({ ...(snapshot as RestoredSnapshot), isRestored: true }),
  start: ({ isRestored }, { self }) => {
    if (isRestored === true) self.send({ type: 'restored' });
  },
  transition: (snapshot, { type }) =>
    type === 'restored' ? { status: 'done', output: null, error: undefined } : snapshot,
};
