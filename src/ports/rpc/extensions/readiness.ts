/**
 * `folkmoot-ready`, and the wait of other commands for a node that does not know its cluster yet. An
 * answer from such a node would say that healthy services have no instances.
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
  /** Why it is not ready; empty if it is. */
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
    // It rejects at the deadline, and when the node is shut down.
    await subject.ready({ signal }).catch(() => undefined);
  }
  if (subject.isReady) return subject;
  throw new FolkmootError('ERR_STATE', notReadyError, { state: 'starting' });
}

/** Subscribes to a stream when a node or a registry is ready. Until then, its client keeps what it had. */
export function onceReady<T>(subject: Readiness, value$: Observable<T>): Observable<T> {
  if (subject.isReady) return value$;
  const ready$ = new Observable<void>((subscriber) => {
    const stop = new AbortController();
    void subject
      .ready({ signal: stop.signal })
      .then(() => subscriber.next())
      // The client or the node has ended, and with it the stream.
      .catch(() => undefined)
      .finally(() => subscriber.complete());
    return () => stop.abort();
  });
  return ready$.pipe(switchMap(() => value$));
}
