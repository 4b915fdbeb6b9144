/** Resolves addresses as `join` does, and waits for all of them. */

import { checkAddresses, resolveInBatches } from '../../../src/node/joining/address-resolver.ts';
import type { AddressOptions, Resolution } from '../../../src/node/joining/address-resolver.ts';
import { systemResolver } from '../../../src/seeds/name-resolver.ts';
import type { NameResolver } from '../../../src/seeds/name-resolver.ts';

export async function resolveAddresses(
  addresses: readonly string[],
  { ips, srv, ...options }: Omit<AddressOptions, 'resolver'> & Partial<NameResolver>,
): Promise<Resolution> {
  checkAddresses(addresses);
  const resolver = { ips: ips ?? systemResolver.ips, srv: srv ?? systemResolver.srv };
  const batches: Resolution[] = [];
  for await (const batch of resolveInBatches(addresses, { ...options, resolver }))
    batches.push(batch);
  return {
    targets: batches.flatMap(({ targets }) => targets),
    unknown: batches.flatMap(({ unknown }) => unknown),
  };
}
