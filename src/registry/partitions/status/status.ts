/** Computes the operator's view of a service's partitions from what its instances publish. */

import { partitionsMetaKey } from '../../../model/services/partitions-meta.ts';
import { partitionConditions, serverAwayReason } from '../../../model/services/partition-status.ts';
import type {
  PartitionCondition,
  PartitionReport,
  PartitionServer,
  PartitionStatus,
} from '../../../model/services/partition-status.ts';
import type { Registry, ServiceInstance } from '../../api.ts';
import { lifetimesOf } from '../../serving/lifetime.ts';
import { perList } from '../../lookup/per-list.ts';
import { byNodeAndId } from '../../view/instance-list.ts';
import { holdersAmong, inSyncAmong, obstacleOf } from './can-stop.ts';
import { badCopyCall, hangCode } from '../claims/claim.ts';
import {
  cannotJoin,
  dataOf,
  freshestOf,
  hasFailed,
  holds,
  nodesOf,
  peerOf,
} from '../claims/peers.ts';
import type { Peer } from '../claims/peers.ts';
import { onOneMachine } from './shared-machines.ts';
import { bootstrapText, waitText } from '../local/waiting.ts';

/**
 * Which partitions of a service have no holder, have too few copies, are moving or are stuck, and which servers may stop.
 * Any registry can tell. Returns `undefined` if no instance of the service owns partitions.
 */
export function partitionStatusOf(
  registry: Pick<Registry, 'resolve' | 'freeze'>,
  service: string,
): PartitionStatus | undefined {
  const instances = registry.resolve(service, { healthy: false });
  const status = statusOfInstances(instances, registry.freeze.isFrozen);
  if (status === undefined || lifetimesOf(registry)[0]?.hasEnded !== true) return status;
  const reason = 'this registry has ended, so its status is out of date';
  return { ...status, servers: status.servers.map((one) => ({ ...one, canStop: false, reason })) };
}

/** The metrics and the web page ask about every service, and most services have no partitions. */
const peersIn = perList((instances: readonly ServiceInstance[]) =>
  instances.flatMap((one) => peerOf(one) ?? []).sort(byNodeAndId),
);

/** `instances` are all instances of one service, healthy or not. `canStop` assumes that the nodes `stopping` stop too. */
export function statusOfInstances(
  instances: readonly ServiceInstance[],
  isFrozen: boolean,
  stopping: readonly string[] = [],
): PartitionStatus | undefined {
  const all = peersIn(instances);
  const [first] = all;
  if (first === undefined) return undefined;
  const { count, peers } = commonCountOf(all);
  const others = all.filter(({ claim }) => claim.count !== count);
  const live = peers.filter((peer) => !hasFailed(peer));
  const copies = Math.max(...(live.length > 0 ? live : peers).map(({ claim }) => claim.copies));
  const concerned = concernedOf(peers, count);
  const { service } = first.instance;
  const bootstrap = bootstrapText(peers, copies);
  const partitions = concerned.map((some, at) =>
    reportOf(at, some, { service, copies, bootstrap }),
  );
  const countOf = (condition: PartitionCondition): number =>
    partitions.filter(({ conditions }) => conditions.includes(condition)).length;
  const copied = instances.filter((one) => partitionsMetaKey in one.meta && !peerOf(one));
  return {
    service,
    count,
    copies,
    counts: {
      'no-holder': countOf('no-holder'),
      'under-replicated': countOf('under-replicated'),
      stuck: countOf('stuck'),
      moving: countOf('moving'),
    },
    servers: peers.map((peer) =>
      serverOf(peer, obstacleOf(peer, [peer.node, ...stopping], { concerned, copies, isFrozen })),
    ),
    partitions,
    onOneMachine: onOneMachine(concerned.map(holdersAmong)),
    ignored: [
      ...others.map(({ node, id, claim }) => ({
        node,
        id,
        reason: `it has count ${claim.count} and copies ${claim.copies}`,
      })),
      ...copied.map(({ node, id }) => ({ node, id, reason: 'its claim is not its own' })),
    ],
  };
}

/** The number of partitions with which most instances agree, and these instances. Those without data or on failed nodes count for less. */
function commonCountOf(all: readonly Peer[]): { count: number; peers: readonly Peer[] } {
  const weightOf = (peer: Peer): number =>
    1 + Number(dataOf(peer.claim).length > 0) + Number(!hasFailed(peer));
  const byCount = Map.groupBy(all, ({ claim }) => claim.count);
  const votes = Array.from(byCount, ([count, records]) => {
    const peers = freshestOf(records);
    return { count, peers, weight: peers.reduce((sum, peer) => sum + weightOf(peer), 0) };
  });
  return votes.reduce((a, b) => (b.weight > a.weight ? b : a));
}

function concernedOf(peers: readonly Peer[], count: number): readonly (readonly Peer[])[] {
  const concerned = Array.from({ length: count }, (): Peer[] => []);
  for (const peer of peers) {
    const { lastSeen, wanted, declined, failing, witnessed } = peer.claim;
    const sets = [dataOf(peer.claim), ...lastSeen.values(), wanted, declined, failing, witnessed];
    for (const one of new Set(sets.flatMap((set) => [...set]))) concerned[one]?.push(peer);
  }
  return concerned;
}

function reportOf(
  partition: number,
  peers: readonly Peer[],
  { service, copies, bootstrap }: { service: string; copies: number; bootstrap: string },
): PartitionReport {
  const live = peers.filter((peer) => !hasFailed(peer));
  const listing = (list: 'surplus' | 'wanted' | 'stored' | 'blocked'): readonly Peer[] =>
    live.filter(({ claim }) => claim[list].has(partition));
  const namedBy = (some: readonly Peer[], list: 'awaited' | 'lastSeen'): readonly string[] =>
    some.flatMap(({ claim }) =>
      [...claim[list]].flatMap(([node, set]) => (set.has(partition) ? node : [])),
    );
  const [leaving, arriving, stored] = [listing('surplus'), listing('wanted'), listing('stored')];
  const [blocked, missing] = [listing('blocked'), namedBy(live, 'awaited')];
  const holding = live.filter(({ claim }) => holds(claim, partition));
  const holders = holdersAmong(holding, partition);
  const failing = live.filter((peer) => isFailing(peer, partition));
  const failed = peers.filter((peer) => holds(peer.claim, partition) && hasFailed(peer));
  const mayOpen = (peer: Peer): boolean =>
    !cannotJoin(peer) && !blocked.includes(peer) && namedBy([peer], 'awaited').length === 0;
  // Nobody copies from a minority, so the other copies then wait in spite of a holder.
  const holdersMin = missing.length + blocked.length > 0 ? copies / 2 : 0;
  const isBlocked = blocked.some((peer) => holding.includes(peer));
  const hasSource = !isBlocked && (stored.some(mayOpen) || holding.length > holdersMin);
  const away = hasSource ? [] : [...missing, ...namedBy(live, 'lastSeen'), ...nodesOf(failed)];
  const awaited = [...new Set(away)].sort();
  const inSync = nodesOf(inSyncAmong(holders, partition));
  const isServed = holders.length > 0 && !lacksQuorum(partition, live, copies);
  const applies: Record<PartitionCondition, boolean> = {
    'no-holder': !isServed,
    'under-replicated': isServed && inSync.length < copies,
    stuck: failing.length > 0,
    moving:
      failing.length === 0 && hasSource && leaving.length + arriving.length + stored.length > 0,
  };
  const reasons = peers.flatMap((peer) => reasonOf(partition, peer, hasSource) ?? []);
  if (holding.length + stored.length === 0) reasons.unshift('no running server has a copy');
  if (holders.length > 0 && !isServed) reasons.unshift('too few holders for a quorum');
  if (!hasSource && live.length > 0 && failing.every(cannotJoin))
    reasons.push(waitText(service, awaited, bootstrap));
  if (applies['under-replicated'] && reasons.length === 0) {
    const senders = nodesOf(holders.filter(({ claim }) => claim.unsynced.has(partition)));
    if (senders.length > 0) reasons.push(`copies wait for a sync from ${senders.join(' and ')}`);
    else reasons.push(serverAwayReason);
  }
  const conditions = partitionConditions.filter((condition) => applies[condition]);
  return {
    partition,
    conditions,
    reason: conditions.length === 0 ? '' : reasons.join('; '),
    holders: nodesOf(holders),
    arriving: nodesOf(arriving),
    leaving: nodesOf(leaving),
    stored: nodesOf(stored),
    failing: nodesOf(failing),
    awaited,
  };
}

/**
 * Whether at most half of the running disks of a group take requests. The others keep the group alive by their votes. A
 * failed server does not count, because the group may have gone on without it.
 */
function lacksQuorum(partition: number, live: readonly Peer[], copies: number): boolean {
  const voters = live.filter(
    ({ claim }) => claim.disk && (holds(claim, partition) || claim.witnessed.has(partition)),
  );
  const holders = nodesOf(holdersAmong(live, partition));
  return holders.length <= Math.min(copies, nodesOf(voters).length) / 2;
}

function isFailing({ claim }: Peer, partition: number): boolean {
  return claim.failing.has(partition) || claim.declined.has(partition);
}

function reasonOf(partition: number, peer: Peer, hasSource: boolean): string | undefined {
  const { node, claim } = peer;
  if (hasFailed(peer)) return `${node} has failed`;
  if (isFailing(peer, partition)) {
    const [call, code] = claim.failure.split('-');
    const where = `on ${node}${claim.declined.has(partition) ? ', which gives way' : ''}`;
    if (call === badCopyCall) return `the copy is bad${code ? ` (${code})` : ''} ${where}`;
    if (code === hangCode) return `${call} hangs ${where}`;
    return `${call || 'a call'} fails${code ? ` with ${code}` : ''} ${where}`;
  }
  if (holds(claim, partition) && !peer.isUsable) return `${node} is ${stateOf(peer)}`;
  if (claim.surplus.has(partition)) return `${node} hands it over`;
  if (claim.blocked.has(partition)) return `the copy on ${node} may be out of date`;
  if (claim.wanted.has(partition)) return `${node} ${hasSource ? 'acquires' : 'waits for'} it`;
  return claim.stored.has(partition) ? `${node} has it on disk` : undefined;
}

function stateOf(peer: Peer): PartitionServer['state'] {
  const { mode, status } = peer.instance;
  if (hasFailed(peer)) return 'failed';
  if (mode === 'draining') return peer.claim.restartMs > 0 ? 'restarting' : 'draining';
  if (mode === 'maintenance') return 'in maintenance';
  return status === 'critical' ? 'critical' : 'serving';
}

function serverOf(peer: Peer, reason: string): PartitionServer {
  const { node, id, claim } = peer;
  const size = claim.held.size + claim.surplus.size;
  return { node, id, state: stateOf(peer), holds: size, canStop: reason === '', reason };
}
