/** Sends an admin request through the agent to the member that owns an instance. */

import { FolkmootError } from '../../model/error.ts';
import type { AdminAnswer, AdminRequest } from '../../model/services/admin-request.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import { printable } from './printable.ts';

/** Resolves only if the member has confirmed that it has carried the request out. */
export async function askOwner(
  client: RpcClient,
  node: string,
  request: AdminRequest,
): Promise<AdminAnswer> {
  return submit(client, node, await withNonce(client, node, request));
}

/** The first step, which changes nothing. Resolves only if the member answers, and allows the request. */
export async function withNonce(
  client: RpcClient,
  node: string,
  request: AdminRequest,
): Promise<AdminRequest> {
  const { nonce, error } = await send(client, node, request);
  if (nonce === undefined) throw refusal(error);
  return { ...request, nonce };
}

/** The second step, for the result of {@link withNonce}. */
export async function submit(
  client: RpcClient,
  node: string,
  request: AdminRequest,
): Promise<AdminAnswer> {
  const answer = await send(client, node, request);
  if (answer.notes === undefined) throw refusal(answer.error);
  return answer;
}

export async function agentName(client: RpcClient): Promise<string | undefined> {
  return (await client.stats()).get('agent')?.get('name');
}

function send(client: RpcClient, node: string, request: AdminRequest): Promise<AdminAnswer> {
  // The cast is safe: the agent sends this type.
  return client.ask('folkmoot-admin', { node, ...request }) as Promise<AdminAnswer>;
}

function refusal(error = 'The member has given an invalid answer.'): FolkmootError {
  return new FolkmootError('ERR_STATE', printable(error), { state: 'refused' });
}
