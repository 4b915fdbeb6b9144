/** Tests the connection from this node to other members, and asks them to test the opposite direction. */

import type { Member } from '../../model/members/member.ts';
import type { FolkmootNode, PingFault } from '../../index.ts';
import { dialMsMax, echoMsMax, pingTriesMax, visitMsMax } from './limits.ts';
import { echoQuery, readReport, visitQuery } from './visit.ts';
import type { VisitReport } from './visit.ts';
import { smallBytes, testReachability } from './reachability.ts';
import type { Reachability } from './reachability.ts';

type TestingNode = Pick<FolkmootNode, 'query' | 'ping' | 'name'>;

export interface PeerTest {
  readonly name: string;
  /** The result of testing the connection from this node to the member. */
  readonly out: Reachability;
  /** Whether the member acknowledged or answered this node's query, directly or through a relay. */
  readonly isHeard: boolean;
  /** The member's report on its connection to this node; `undefined` if the member sent no report. */
  readonly report: VisitReport | undefined;
}

/** Maximum number of other members that relay a copy of each query response. */
const relayFactor = 2;

export async function testPeer(node: TestingNode, member: Member): Promise<PeerTest> {
  const [out, visit] = await Promise.all([
    testReachability(node, member),
    askToVisit(node, member.name),
  ]);
  return { name: member.name, out, ...visit };
}

/**
 * Asks a member to test its connection to this node. The test is slow, so a quick echo query first checks that the
 * member can run the test.
 */
async function askToVisit(
  node: TestingNode,
  to: string,
): Promise<Pick<PeerTest, 'isHeard' | 'report'>> {
  for (let tried = 0; tried < pingTriesMax; tried += 1) {
    const { isHeard, answer: echo } = await ask(node, echoQuery, to, echoMsMax);
    if (!isHeard) continue;
    if (echo === undefined) return { isHeard, report: undefined };
    const { answer } = await ask(node, visitQuery, to, visitMsMax);
    return { isHeard, report: answer === undefined ? undefined : readReport(answer) };
  }
  return { isHeard: false, report: undefined };
}

async function ask(node: TestingNode, query: string, to: string, timeoutMs: number) {
  const asked = node.query(query, '', { nodes: [to], timeoutMs, requestAck: true, relayFactor });
  let answer: Uint8Array | undefined;
  for await (const { payload } of asked) answer = payload;
  const { acks, responses } = await asked.summary;
  return { isHeard: acks.length + responses.length > 0, answer };
}

/** Pings a member by TCP. Returns the fault, or `undefined` if the member answers. */
export async function callByTcp(
  node: Pick<FolkmootNode, 'ping'>,
  name: string,
): Promise<PingFault | undefined> {
  const options = { over: 'tcp', bytes: smallBytes, timeoutMs: dialMsMax } as const;
  return (await node.ping(name, options)).fault;
}
