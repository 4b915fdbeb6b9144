/**
 * Finds the partitions that the loss of one machine would destroy. The placement cannot avoid them by itself: servers
 * that disagreed about it during an upgrade would leave partitions without a holder.
 */

import type { Peer } from '../claims/peers.ts';

/**
 * The partitions that have several copies, all at one address. `copies` lists the servers of each partition. Empty if
 * the service has only one address, because no zone could help then.
 */
export function onOneMachine(copies: readonly (readonly Peer[])[]): number[] {
  const addresses = copies.map((all) => all.map(({ instance }) => instance.address));
  if (new Set(addresses.flat()).size < 2) return [];
  return addresses.flatMap((all, partition) =>
    all.length > 1 && all.every((address) => address === all[0]) ? partition : [],
  );
}
