/**
 * The command `folkmoot-ready`, and helpers that delay other commands until the node knows its cluster. Without the
 * delay, a starting node would wrongly answer that healthy services have no instances.
 */

import { Observable, switchMap } from 'rxjs';

import { FolkmootError } from '../../../model/error.ts';
import type { FolkmootNode } from '../../../node/api.ts';
import { rpcLimits } from '../limits.ts';
import { notReadyError } from '../../../model/not-ready.ts';
import type { RpcExtension } from '../server/extensions.ts';

/** The part of a node or a registry that tells whether it is ready. */
export type Readiness = Pick<FolkmootNode, 'isReady' | 'ready'>;

export interface ReadyResponse {
  readonly isReady: boolean;
  /** Why the node is not ready; empty if it is ready. */
  readonly reason: string;
}

export function readyCommand(
  node: FolkmootNode,
  registry: () => Readiness | undefined,
): RpcExtension {
  return {
    ask: async (): Promise<ReadyResponse> => {
      if (node.state !== 'alive') return { isReady: false, reason: 'it is leaving its cluster' };
      const { isReady } = registry() ?? node;
      if (isReady) return { isReady, reason: '' };
      const reason = node.isReady
        ? 'it is fetching the services of its cluster'
        : 'it is looking for its cluster';
      return { isReady, reason };
    },
  };
}

/** Waits briefly for a node or registry to become ready. @throws FolkmootError `ERR_STATE` on timeout. */
export async function requireReady<T extends Readiness>(subject: T): Promise<T> {
  if (!subject.isReady) {
    const signal = AbortSignal.timeout(rpcLimits.readyWaitMs);
    // Ignore a rejection (a timeout or a shutdown), because `isReady` is tested below.
    await subject.ready({ signal }).catch(() => undefined);
  }
  if (subject.isReady) return subject;
  throw new FolkmootError('ERR_STATE', notReadyError, { state: 'starting' });
}

/** Delays the subscription to `value$` until `subject` is ready, so that clients get no incomplete data. */
export function onceReady<T>(subject: Readiness, value$: Observable<T>): Observable<T> {
  if (subject.isReady) return value$;
  const ready$ = new Observable<void>((subscriber) => {
    const stop = new AbortController();
    void subject
      .ready({ signal: stop.signal })
      .then(() => subscriber.next())
      // A rejection means that the client has disconnected or the node has shut down. Just complete the stream.
      .catch(() => undefined)
      .finally(() => subscriber.complete());
    return () => stop.abort();
  });
  return ready$.pipe(switchMap(() => value$));
}
