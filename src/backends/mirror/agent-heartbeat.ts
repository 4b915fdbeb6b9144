/** Notices that an agent is gone, even if the connection to it stays open. */

import {
  catchError,
  defer,
  EMPTY,
  exhaustMap,
  ignoreElements,
  interval,
  of,
  timeout,
  TimeoutError,
} from 'rxjs';
import type { Observable } from 'rxjs';

import { FolkmootError } from '../../model/error.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';

const beatMs = 1_000;
const silenceMsMax = 5_000;

/** Emits the reason each time that the agent does not answer. Ends a silent connection, so that `client` reconnects. */
export function agentLosses(client: RpcClient): Observable<string> {
  const beat$ = defer(() => client.stats()).pipe(
    timeout(silenceMsMax),
    ignoreElements(),
    catchError((error: unknown) => {
      if (!(error instanceof TimeoutError))
        return isLostConnection(error) ? of(error.message) : EMPTY;
      const reason = `no answer within ${silenceMsMax} ms`;
      client.hangUp(reason);
      return of(`The agent gave ${reason}.`);
    }),
  );
  return interval(beatMs).pipe(exhaustMap(() => beat$));
}

export function isLostConnection(error: unknown): error is FolkmootError {
  return FolkmootError.is(error) && error.code === 'ERR_RPC_CONNECTION';
}
