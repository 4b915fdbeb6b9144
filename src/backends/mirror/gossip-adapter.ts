/** Adapts a gossip cluster so that it can be mirrored or compared with another registry. Uses an agent's RPC port. */

import { Observable, tap } from 'rxjs';

import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { InstancesResponse } from '../../ports/rpc/extensions/registry-commands.ts';
import { isNotReady } from '../../model/not-ready.ts';
import { agentLosses, isLostConnection } from './agent-heartbeat.ts';
import { AgentWriter } from './agent-writer.ts';
import { pacedReads } from './paced-reads.ts';
import { retainMissing } from './retain-missing.ts';
import type { RegistryAdapter } from './registry-adapter.ts';

/** Maximum time that known instances stay listed after the agent restarts, while the agent learns them again. */
const graceMs = 15_000;

/** Opens a gossip cluster for mirroring or comparison. `connect` must return a client that reconnects automatically. */
export async function gossipAdapter(
  connect: () => Promise<RpcClient>,
  services: readonly string[] | undefined,
): Promise<RegistryAdapter> {
  const client = await connect();
  const body = services === undefined ? {} : { services };
  const ask = async (): Promise<InstancesResponse | undefined> => {
    try {
      // The cast is safe, because Folkmoot's agents answer this command with an `InstancesResponse`.
      return (await client.ask('folkmoot-instances', body)) as InstancesResponse;
    } catch (error) {
      // The agent signals a change when it is back and ready.
      if (isLostConnection(error) || isNotReady(error)) return undefined;
      throw error;
    }
  };
  const answer$ = pacedReads(client.follow('folkmoot-changes', null), ask);
  return {
    snapshot$: retainMissing(withLosses(answer$, agentLosses(client)), graceMs),
    openWriter: async (_name, ttlMs) => new AgentWriter(await connect(), ttlMs),
    remove: async ({ id }) => void (await client.ask('folkmoot-deregister', { id })),
    [Symbol.asyncDispose]: () => client.close(),
  };
}

/** Emits the answers. When the agent is lost, repeats the last answer as outdated. */
function withLosses(
  answer$: Observable<InstancesResponse>,
  loss$: Observable<string>,
): Observable<InstancesResponse> {
  return new Observable((subscriber) => {
    let fresh: InstancesResponse | undefined;
    subscriber.add(
      loss$.subscribe((outdated) => {
        if (fresh !== undefined) subscriber.next({ ...fresh, outdated });
        fresh = undefined;
      }),
    );
    return answer$.pipe(tap((answer) => (fresh = answer))).subscribe(subscriber);
  });
}
