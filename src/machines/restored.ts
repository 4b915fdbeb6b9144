/** What a machine needs to go on from a persisted snapshot. XState restarts actors then, but no timers. */

import type { ActorLogic, AnyStateMachine, EventObject, Snapshot } from 'xstate';

type RestoredSnapshot = Snapshot<null> & { readonly isRestored?: true };

/** The child actor that tells a machine that it was restored from a persisted snapshot. */
// An interface has a name of its own. The declarations of the machines could not name all of XState's type arguments.
export interface RestoredLogic extends ActorLogic<RestoredSnapshot, EventObject, undefined> {}

/** The snapshot of a running actor, without any data of its own. */
export const active = { status: 'active', output: undefined, error: undefined } as const;

/** An actor that does nothing, unless it is restored. Then it is done as soon as it starts. */
export const restored: RestoredLogic = {
  getInitialSnapshot: () => active,
  getPersistedSnapshot: (snapshot) => snapshot,
  restoreSnapshot: (snapshot) => ({ ...(snapshot as RestoredSnapshot), isRestored: true }),
  start: ({ isRestored }, { self }) => {
    if (isRestored === true) self.send({ type: 'restored' });
  },
  transition: (snapshot, { type }) =>
    type === 'restored' ? { status: 'done', output: null, error: undefined } : snapshot,
};

/**
 * Makes `machine` convert a persisted snapshot, before any subscriber sees it. An action would be too
 * late, because XState emits the restored snapshot first. Returns the same machine.
 */
export function withRestoredSnapshot<Machine extends AnyStateMachine>(
  machine: Machine,
  convert: (snapshot: Snapshot<unknown>) => Snapshot<unknown>,
): Machine {
  const restore = machine.restoreSnapshot.bind(machine);
  const provide = machine.provide.bind(machine);
  machine.restoreSnapshot = (snapshot, scope) => restore(convert(snapshot), scope);
  // `provide` builds a new machine from the configuration alone.
  machine.provide = (implementations) =>
    withRestoredSnapshot(provide(implementations) as Machine, convert);
  return machine;
}
