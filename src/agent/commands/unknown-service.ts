/** What a subcommand says about a service that the agent does not know. */

import { nearestText } from '../../options/known-options.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { ServiceSummary } from '../../registry/api.ts';
import { printable } from './printable.ts';

export async function serviceNames(client: RpcClient): Promise<readonly string[]> {
  // The cast is safe: the agent sends this type.
  const services = (await client.ask('folkmoot-services', null)) as readonly ServiceSummary[];
  return services.map(({ service }) => service);
}

export function unknownText(name: string, names: readonly string[]): string {
  const nearest = nearestText(name, names);
  const remedy =
    nearest === undefined
      ? 'For a list of services, run: folkmoot services'
      : `Did you mean '${nearest}'?`;
  return printable(`No instance of '${name}' is known. ${remedy}`);
}
