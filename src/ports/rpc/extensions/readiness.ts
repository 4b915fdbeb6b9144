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

/** A node, or its registry. */
export type Readiness = Pick<FolkmootNode, 'isReady' | 'ready'>;

export interface ReadyAnswer {
  readonly isReady: boolean;
  /** Why the node is not ready; empty if it is ready. */
  readonly reason: string;
}

export function readyCommand(
  node: FolkmootNode,
  registry: () => Readiness | undefined,
): RpcExtension {
  return {
    ask: async (): Promise<ReadyAnswer> => {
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

/** Waits briefly until a node or a registry is ready. @throws FolkmootError `ERR_STATE` if it is not. */
export async function demandReady<T extends Readiness>(subject: T): Promise<T> {
  if (!subject.isReady) {
    const signal = AbortSignal.timeout(rpcLimits.readyWaitMs);
    // `ready` rejects at the deadline, and when the node shuts down.
    await subject.ready({ signal }).catch(() => undefined);
  }
  if (subject.isReady) return subject;
  throw new FolkmootError('ERR_STATE', notReadyError, { state: 'starting' });
}

/** Subscribes to `value$` once the node or registry is ready. Until then, the RPC client keeps its old data. */
export function onceReady<T>(subject: Readiness, value$: Observable<T>): Observable<T> {
  if (subject.isReady) return value$;
  const ready$ = new Observable<void>((subscriber) => {
    const stop = new AbortController();
    void subject
      .ready({ signal: stop.signal })
      .then(() => subscriber.next())
      // The client has disconnected or the node has shut down, so the stream just completes.
      .catch(() => undefined)
      .finally(() => subscriber.complete());
    return () => stop.abort();
  });
  return ready$.pipe(switchMap(() => value$));
}
