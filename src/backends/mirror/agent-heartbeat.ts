/** Notices that an agent is gone, even if the connection to it stays open. */

import {
  catchError,
  defer,
  EMPTY,
  exhaustMap,
  ignoreElements,
  interval,
  Observable,
  of,
  raceWith,
} from 'rxjs';

import { FolkmootError } from '../../model/error.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import { answerTimeout } from '../../system/time/answer-timeout.ts';

const beatMs = 1_000;
const silenceMsMax = 5_000;

/** Emits the reason each time that the agent does not answer. Ends a silent connection, so that `client` reconnects. */
export function agentLosses(client: RpcClient): Observable<string> {
  const silence$ = new Observable<string>((subscriber) =>
    answerTimeout(silenceMsMax, () => {
      const reason = `no answer within ${silenceMsMax} ms`;
      client.hangUp(reason);
      subscriber.next(`The agent gave ${reason}.`);
      subscriber.complete();
    }),
  );
  const beat$ = defer(() => client.stats()).pipe(
    ignoreElements(),
    catchError((error: unknown) => (isLostConnection(error) ? of(error.message) : EMPTY)),
    raceWith(silence$),
  );
  return interval(beatMs).pipe(exhaustMap(() => beat$));
}

export function isLostConnection(error: unknown): error is FolkmootError {
  return FolkmootError.is(error) && error.code === 'ERR_RPC_CONNECTION';
}
