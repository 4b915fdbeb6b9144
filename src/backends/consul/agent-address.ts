/** Finds the address that the local Consul agent advertises to its cluster. */

import { networkInterfaces } from 'node:os';

import { jsonOf } from '../transport/http-responses.ts';
import { isLoopback } from '../../model/addresses/address.ts';
import { refusal } from './consul-client.ts';
import type { ConsulClient } from './consul-client.ts';

interface Member {
  readonly Addr: string;
}

/**
 * Returns the address that the local Consul agent advertises.
 *
 * @throws FolkmootError `ERR_BACKEND` if the ACL token lacks the permissions to find the address.
 */
export async function agentAddress(client: ConsulClient, signal: AbortSignal): Promise<string> {
  const request = { path: ['agent', 'self'] };
  const self = await client.send(request, signal);
  if (self.status < 300) return (jsonOf(self.text) as { readonly Member: Member }).Member.Addr;
  if (self.status !== 403) throw refusal(request, self);
  // The token lacks `agent:read`. Fall back to the member list, which needs only `node:read`. To find the local agent
  // in that list, look for a member whose address belongs to this machine.
  const members = await client.read({ path: ['agent', 'members'] }, signal);
  const own = new Set(
    Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address)),
  );
  const agent = (members as readonly Member[] | null)?.find(
    ({ Addr }) => own.has(Addr) || isLoopback(Addr),
  );
  if (agent !== undefined) return agent.Addr;
  throw refusal(request, self, 'Give the token agent:read, or give the option address.');
}
