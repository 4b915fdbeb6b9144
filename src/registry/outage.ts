/** Ends a wait that cannot succeed while a registry is cut off from its server. */

import { NEVER, switchMap, timer } from 'rxjs';

import { Deferred } from '../utils/deferred.ts';
import { abortable } from '../node/abort.ts';
import type { Registry } from './api.ts';
import { systemClock } from './clock.ts';

/** An outage that is shorter than this may be a mere change of the server's leader. */
export const briefOutageMs = 2_000;

/** Waits for `promise`, but resolves early when the registry's server is away for more than a moment. */
export async function unlessOutage(
  { freeze$ }: Pick<Registry, 'freeze$'>,
  promise: Promise<void>,
  signal: AbortSignal | undefined,
): Promise<void> {
  const outage = new Deferred();
  const outage$ = freeze$.pipe(
    switchMap((freeze) =>
      freeze.isFrozen && freeze.reason === 'disconnected'
        ? timer(Math.max(0, freeze.since + briefOutageMs - systemClock.now()))
        : NEVER,
    ),
  );
  const subscription = outage$.subscribe(() => outage.resolve());
  try {
    await Promise.race([abortable(promise, signal), outage.promise]);
  } finally {
    subscription.unsubscribe();
  }
}
