/** Gives a member a request through the agent. */

import { FolkmootError } from '../../model/error.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { AdminRequest, AdminAnswer } from '../../model/services/admin-request.ts';
import { printable } from './printable.ts';

/** Resolves only if the member has confirmed that it has carried the request out. */
export async function askOwner(
  client: RpcClient,
  node: string,
  request: AdminRequest,
): Promise<AdminAnswer> {
  // The cast is safe: the agent sends this type.
  const ask = (nonce?: string) =>
    client.ask('folkmoot-admin', { node, ...request, nonce }) as Promise<AdminAnswer>;
  const first = await ask();
  const answer = first.nonce === undefined ? first : await ask(first.nonce);
  if (Array.isArray(answer.notes)) return answer;
  throw new FolkmootError('ERR_STATE', printable(String(answer.error)), { state: 'refused' });
}
