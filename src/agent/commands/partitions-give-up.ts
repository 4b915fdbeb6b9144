/** Gives up the copies for which partitions wait, for `folkmoot partitions -give-up`. */

import type { Snapshot } from '../../backends/mirror/registry-adapter.ts';
import { FolkmootError } from '../../model/error.ts';
import type { PartitionReport } from '../../model/services/partition-status.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { cannotSave, peerOf } from '../../registry/partitions/claims/peers.ts';
import { decodeSet, encodeSet } from '../../registry/partitions/claims/set-codec.ts';
import { statusOfInstances } from '../../registry/partitions/status/status.ts';
import { agentName, submit, withNonce } from './ask-owner.ts';

/** Resolves to the partitions that were given up, as they were just before. */
export async function giveUpCopies(
  client: RpcClient,
  service: string,
): Promise<readonly PartitionReport[]> {
  // The casts are safe: the agent sends these types.
  const snapshot = (await client.ask('folkmoot-instances', { services: [service] })) as Snapshot;
  const { instances, outdated } = snapshot;
  const reports = statusOfInstances(instances, outdated !== '', [])?.partitions ?? [];
  const servers = instances.filter((server) => peerOf(server) && server.nodeStatus === 'alive');
  const agent = await agentName(client);
  const numbers =
    servers.length === 0 || servers.some(({ node }) => node === agent)
      ? ((await client.ask('folkmoot-give-up', { service })) as number[])
      : await giveUpOnAny(client, servers, reports);
  return numbers.flatMap((partition) => reports[partition] ?? []);
}

async function giveUpOnAny(
  client: RpcClient,
  servers: readonly ServiceInstance[],
  reports: readonly PartitionReport[],
): Promise<readonly number[]> {
  const running = new Set(servers.map(({ node }) => node));
  const waiting = reports.filter((report) => isSeenWaiting(report, running));
  const partitions = encodeSet(waiting.map(({ partition }) => partition));
  const refusals: string[] = [];
  const unfit = servers.filter((server) => !isFit(server));
  for (const { node, id } of [...servers.filter(isFit), ...unfit]) {
    const request = await withNonce(client, node, { action: 'give-up', id, partitions }).catch(
      (error: unknown) => {
        if (!FolkmootError.is(error) || error.details['state'] !== 'refused') throw error;
        refusals.push(error.message);
      },
    );
    if (request === undefined) continue;
    // No other server is asked from here on. After a lost answer, two of them could each begin a new era.
    const answer = await submit(client, node, request);
    return decodeSet(answer.partitions ?? '', reports.length);
  }
  throw new FolkmootError('ERR_STATE', refusals.join('\n'), { state: 'refused' });
}

/**
 * The server may be cut off from disks that this agent sees running, and must not give those up. A partition can also
 * wait in spite of a holder, if too few copies are left to repair it.
 */
export function isSeenWaiting(
  { conditions, awaited }: Pick<PartitionReport, 'conditions' | 'awaited'>,
  running: ReadonlySet<string>,
): boolean {
  if (conditions.includes('no-holder')) return true;
  return awaited.length > 0 && !awaited.some((node) => running.has(node));
}

/** A server that is stopping refuses, and one with a full disk cannot keep the decision. */
function isFit(server: ServiceInstance): boolean {
  const peer = peerOf(server);
  return server.mode === 'serving' && peer !== undefined && !cannotSave(peer);
}
