/** A view of instances with one partition and three copies. Each has a disk with the name of its node. */

import type { Row } from '../../../../../src/registry/partitions/agreement/agreement.ts';
import { HolderTable } from '../../../../../src/registry/partitions/claims/holder-table.ts';
import type { PartitionView } from '../../../../../src/registry/partitions/claims/partition-view.ts';
import { peerOf } from '../../../../../src/registry/partitions/claims/peers.ts';
import type { Peer } from '../../../../../src/registry/partitions/claims/peers.ts';
import { Assignment } from '../../../../../src/registry/partitions/placement/assignment.ts';
import { instancesOf } from '../../../../support/partitions/partitions-fixture.ts';

export const membersOf = (disks: string) => Array.from(disks, (disk) => `${disk}@${disk}`);

/** `see` is as for `instancesOf`. Each instance publishes `row`. */
export function listed(see: string, row?: Row) {
  const peers = instancesOf(see, 3).map((instance): Peer => {
    const peer = peerOf(instance)!;
    const rows = row ? [[{ ...row, asks: false }, [0]] as const] : [];
    return { ...peer, member: `${peer.node}@${peer.node}`, claim: { ...peer.claim, rows } };
  });
  const changes = peers.map((now) => ({ key: now.key, before: undefined, now }));
  const holders = new HolderTable(1);
  const assignment = new Assignment({ count: 1, copies: 3, graceMs: 0 });
  holders.update(changes);
  assignment.update(holders.peers, changes, 0, false);
  const disks = new Map(peers.map((peer) => [peer.node, peer]));
  return { view: { holders, assignment } as PartitionView, disks };
}
