/**
 * `folkmoot-doctor`: tests the connections between this agent and other members, and checks the
 * node's own statistics.
 */

import { networkInterfaces } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';

import { processNow } from '../../../system/process-now.ts';
import { formatAddress } from '../../../model/address.ts';
import type { Member } from '../../../model/member.ts';
import { shuffle } from '../../../model/random.ts';
import type { FolkmootNode, NodeStats } from '../../../index.ts';
import { internalsOf } from '../../../node/internals.ts';
import { receiveBufferBytesDefault } from '../../../node/profiles.ts';
import { restingCost } from '../../../node/sizing.ts';
import type { Registry } from '../../../registry/api.ts';
import type { RpcExtension } from '../server/extensions.ts';
import { bodyError, fieldsOf } from './request-body.ts';
import { advertiseFinding } from '../../../diagnostics/doctor/advertise.ts';
import { Disputes } from '../../../diagnostics/doctor/disputes.ts';
import { worstOf } from '../../../diagnostics/doctor/examination.ts';
import type { Examination } from '../../../diagnostics/doctor/examination.ts';
import { missingMax, peersDefault, peersMax, watchMs } from '../../../diagnostics/doctor/limits.ts';
import { lookFor, missingFindings } from '../../../diagnostics/doctor/missing.ts';
import {
  bufferFinding,
  freezeFindings,
  hasStrangers,
  healthFinding,
  membersFinding,
  pauseFinding,
  restartFindings,
  wireFindings,
} from '../../../diagnostics/doctor/own-findings.ts';
import { peerFindings } from '../../../diagnostics/doctor/peer-findings.ts';
import { callByTcp, testPeer } from '../../../diagnostics/doctor/peer-tests.ts';
import { addressFindings, seedFindings } from '../../../diagnostics/doctor/seed-findings.ts';
import { sizeFindings } from '../../../diagnostics/doctor/size-findings.ts';
import type { NodeUsage } from '../../../diagnostics/doctor/size-findings.ts';
import { receiveVisits } from '../../../diagnostics/doctor/visit.ts';

/** Creates the command. From then on, this node also takes part in the examinations of other members. */
export function doctorCommand(
  node: FolkmootNode,
  registry: () => Registry | undefined,
  isAgent = false,
): RpcExtension {
  const disputes = new Disputes(node);
  receiveVisits(node);
  let running: Promise<Examination> | undefined;
  return {
    ask: (body) => {
      const count = peersOf(body);
      // Concurrent requests share one examination, because the packets of two would distort each
      // other's counters.
      running ??= examine({ node, registry: registry(), disputes, count, isAgent }).finally(() => {
        running = undefined;
      });
      return running;
    },
  };
}

function peersOf(body: unknown): number {
  const { peers = peersDefault } = fieldsOf(body);
  if (typeof peers === 'number' && Number.isInteger(peers) && peers > 0 && peers <= peersMax) {
    return peers;
  }
  throw bodyError(`peers: ${JSON.stringify(peers)} is none. Give 1 to ${peersMax}.`, peers);
}

interface Patient {
  readonly node: FolkmootNode;
  readonly registry: Registry | undefined;
  readonly disputes: Disputes;
  readonly count: number;
  /** Whether the process runs nothing but the node. */
  readonly isAgent: boolean;
}

async function examine(patient: Patient): Promise<Examination> {
  const { node, registry, disputes, count } = patient;
  const before = await node.stats();
  const peers = chosen(node, count);
  const [tests, missing, self] = await Promise.all([
    Promise.all(peers.map((peer) => testPeer(node, peer))),
    Promise.all(gone(node).map((member) => lookFor(node, member))),
    callByTcp(node, node.name),
  ]);
  // A node with another key or label keeps probing, about once a second. Waiting shows whether one
  // still does.
  if (hasStrangers(before)) await delay(watchMs);
  const after = await node.stats();
  const address = formatAddress(node.address);
  const members = Array.from(node.members.values());
  const nameOf = ({ name }: Member): string => name;
  const findings = [
    membersFinding(
      members.filter(({ status }) => status === 'alive' || status === 'suspect').length,
      members.filter(({ status }) => status === 'failed').map(nameOf),
    ),
    ...seedFindings(after),
    ...missingFindings(missing),
    ...peerFindings(tests, address),
    advertiseFinding(tests, { address, ip: node.address.ip, ownIps: ownIps(), self }),
    ...addressFindings(after, node.address.ip),
    ...wireFindings({ before, after }),
    ...disputes.findings(processNow()),
    bufferFinding(after, receiveBufferBytesDefault),
    healthFinding(after),
    pauseFinding(after),
    ...restartFindings(after),
    ...sizeFindings(usageOf(patient, after)),
    ...(registry === undefined ? [] : freezeFindings(registry.freeze)),
  ];
  const verdict = worstOf(findings);
  return { node: node.name, address, peers: peers.map(nameOf), verdict, findings };
}

function usageOf(
  { node, registry, isAgent }: Patient,
  { members, bytesSent, catalogue }: NodeStats,
): NodeUsage {
  const { timing, startedAt } = internalsOf(node);
  const { user, system } = process.cpuUsage();
  return {
    members,
    expected: restingCost({ members, instances: catalogue?.services ?? 0 }, timing),
    uptimeMs: processNow() - startedAt,
    bytesSent,
    process: isAgent
      ? { memoryMb: process.memoryUsage.rss() / 2 ** 20, cpuMs: (user + system) / 1_000 }
      : undefined,
    catalogue: catalogue &&
      registry && { bytes: catalogue.bytes, bytesMax: registry.limits.catalogueBytesMax },
  };
}

/** Random members among those that should be reachable, so that another examination tests others. */
function chosen({ members, name: own }: FolkmootNode, count: number): readonly Member[] {
  const isPeer = ({ name, status }: Member): boolean =>
    name !== own && (status === 'alive' || status === 'suspect');
  return shuffle(Array.from(members.values()).filter(isPeer), Math.random).slice(0, count);
}

/** Random members among those that have failed. */
function gone({ members }: FolkmootNode): readonly Member[] {
  const failed = Array.from(members.values()).filter(({ status }) => status === 'failed');
  return shuffle(failed, Math.random).slice(0, missingMax);
}

function ownIps(): ReadonlySet<string> {
  const all = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
  return new Set(all.map(({ address }) => address));
}
