/** Adapts a gossip cluster so that it can be mirrored or compared with another registry. Uses an agent's RPC port. */

import { Observable, tap } from 'rxjs';

import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { InstancesAnswer } from '../../ports/rpc/extensions/registry-commands.ts';
import { isNotReady } from '../../model/not-ready.ts';
import { agentLosses, isLostConnection } from './agent-heartbeat.ts';
import { AgentOffers } from './agent-offers.ts';
import { retainMissing } from './retain-missing.ts';
import type { Side } from './side.ts';

/** Maximum time that known instances stay listed after the agent restarts, while the agent learns them again. */
const graceMs = 15_000;

/** Opens a gossip cluster for mirroring or comparison. `connect` must return a client that reconnects automatically. */
export async function gossipSide(
  connect: () => Promise<RpcClient>,
  services: readonly string[] | undefined,
): Promise<Side> {
  const client = await connect();
  const body = services === undefined ? {} : { services };
  // The cast is safe, because Folkmoot's agents answer this command with an `InstancesAnswer`.
  const ask = async () => (await client.ask('folkmoot-instances', body)) as InstancesAnswer;
  const answer$ = askedAfter(client.follow('folkmoot-changes', null), ask);
  return {
    snapshot$: retainMissing(withLosses(answer$, agentLosses(client)), graceMs),
    offers: async (_name, ttlMs) => new AgentOffers(await connect(), ttlMs),
    [Symbol.asyncDispose]: () => client.close(),
  };
}

/** Emits the answers. When the agent is lost, repeats the last answer as outdated. */
function withLosses(
  answer$: Observable<InstancesAnswer>,
  loss$: Observable<string>,
): Observable<InstancesAnswer> {
  return new Observable((subscriber) => {
    let fresh: InstancesAnswer | undefined;
    subscriber.add(
      loss$.subscribe((outdated) => {
        if (fresh !== undefined) subscriber.next({ ...fresh, outdated });
        fresh = undefined;
      }),
    );
    return answer$.pipe(tap((answer) => (fresh = answer))).subscribe(subscriber);
  });
}

/**
 * Calls `ask` whenever `signal$` emits, with at most one call in flight. If `signal$` emits during a call, one more
 * call follows. If the agent is unreachable or not ready, the error is ignored. The next signal causes a new call.
 */
function askedAfter<T>(signal$: Observable<unknown>, ask: () => Promise<T>): Observable<T> {
  return new Observable((subscriber) => {
    let isAsking = false;
    let isDue = false;
    const run = async (): Promise<void> => {
      isDue = true;
      if (isAsking) return;
      isAsking = true;
      while (isDue && !subscriber.closed) {
        isDue = false;
        try {
          subscriber.next(await ask());
        } catch (error) {
          if (!isLostConnection(error) && !isNotReady(error)) subscriber.error(error);
        }
      }
      isAsking = false;
    };
    return signal$.subscribe({
      next: () => void run(), // Never rejects.
      error: (error: unknown) => subscriber.error(error),
      complete: () => subscriber.complete(),
    });
  });
}
