/** The registry of a cluster as one side, by the RPC port of one of its agents. */

import { Observable } from 'rxjs';

import { FolkmootError } from '../../model/error.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { InstancesAnswer } from '../../ports/rpc/extensions/registry-commands.ts';
import { isNotReady } from '../../model/not-ready.ts';
import { AgentOffers } from './agent-offers.ts';
import { holdMissing } from './hold-missing.ts';
import type { Side } from './side.ts';

/** How long services are kept that an agent no longer knows after it has started again. */
const holdMs = 15_000;

/** `connect` opens a client that reconnects by itself. */
export async function gossipSide(
  connect: () => Promise<RpcClient>,
  services: readonly string[] | undefined,
): Promise<Side> {
  const client = await connect();
  const body = services === undefined ? {} : { services };
  // Agents of this package send this type.
  const ask = async () => (await client.ask('folkmoot-instances', body)) as InstancesAnswer;
  return {
    snapshot$: holdMissing(askedAfter(client.follow('folkmoot-changes', null), ask), holdMs),
    offers: async (_name, ttlMs) => new AgentOffers(await connect(), ttlMs),
    [Symbol.asyncDispose]: () => client.close(),
  };
}

/**
 * Asks after each signal, but never twice at once: for the signals that come meanwhile it asks once more. A request
 * that was lost with its connection, or came before the agent was ready, is made up for by the agent's first signal.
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

function isLostConnection(error: unknown): boolean {
  return FolkmootError.is(error) && error.code === 'ERR_RPC_CONNECTION';
}
