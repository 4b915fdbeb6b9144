/**
 * Handles requests from another member's `folkmoot doctor`: tests the connection to that member, and reports the
 * result. The request travels by gossip, and other members relay the response. So both messages arrive even if the
 * direct route is broken in one direction.
 */

import type { FolkmootNode } from '../../index.ts';
import { isObject } from '../../utils/is-object.ts';
import { echoMsMax, visitsMax } from './limits.ts';
import { testReachability } from './reachability.ts';
import type { Reachability } from './reachability.ts';

/** The query that asks for a {@link VisitReport}. */
export const visitQuery = 'folkmoot:doctor';
/** The query that asks for a trivial response, to test whether responses arrive. */
export const echoQuery = 'folkmoot:doctor-echo';

/** A member's report on its connection to the node being examined. */
export interface VisitReport extends Omit<Reachability, 'stream'> {
  /** Why sending a large message by TCP failed; empty if it succeeded. */
  readonly stream: string;
  /**
   * Whether UDP packets from the examined node reach the reporting member. If `hears` is true and `udp` is 0, UDP is
   * blocked in one direction only: from the reporting member to the examined node.
   */
  readonly hears: boolean;
  /** Whether the member declined the test, because it is already running too many tests for others. */
  readonly busy: boolean;
}

type VisitingNode = Pick<FolkmootNode, 'answer' | 'query' | 'members' | 'ping'>;

const nothing: VisitReport = {
  dialled: '',
  tcp: '',
  stream: '',
  udp: 0,
  udpInUse: 0,
  hears: false,
  busy: false,
};

/** Answers other members' requests for a connection test, until the node is shut down. */
export function receiveVisits(node: VisitingNode): void {
  let running = 0;
  node.answer(echoQuery, () => 'heard');
  node.answer(visitQuery, async (_payload, query) => {
    if (running >= visitsMax) return JSON.stringify({ ...nothing, busy: true });
    running += 1;
    try {
      return JSON.stringify(await visit(node, query.from));
    } finally {
      running -= 1;
    }
  });
}

/**
 * Tests the connection to the member that asked. The address comes from the member list, not from the request. So an
 * attacker cannot use the request to make this node connect to a third party.
 */
async function visit(node: VisitingNode, name: string): Promise<VisitReport> {
  const asker = node.members.get(name);
  if (asker === undefined) return { ...nothing, tcp: 'not a member here' };
  const { stream, ...reach } = await testReachability(node, asker);
  const hears = reach.udp > 0 || (await isEchoed(node, name));
  return { ...reach, stream: stream?.text ?? '', hears, busy: false };
}

async function isEchoed(node: VisitingNode, name: string): Promise<boolean> {
  const asked = node.query(echoQuery, '', { nodes: [name], timeoutMs: echoMsMax });
  const { responses } = await asked.summary;
  return responses.length > 0;
}

/** Parses a member's report. Returns `undefined` for an invalid report, such as an answer from another program. */
export function readReport(answer: Uint8Array): VisitReport | undefined {
  let value: unknown;
  try {
    value = JSON.parse(Buffer.from(answer).toString());
  } catch {
    return undefined;
  }
  if (!isObject(value)) return undefined;
  const { dialled, tcp, stream, udp, udpInUse, hears, busy } = value;
  const isReport =
    typeof dialled === 'string' &&
    typeof tcp === 'string' &&
    typeof stream === 'string' &&
    typeof udp === 'number' &&
    typeof udpInUse === 'number' &&
    typeof hears === 'boolean' &&
    typeof busy === 'boolean';
  if (!isReport) return undefined;
  return {
    dialled,
    tcp,
    stream,
    udp,
    udpInUse,
    hears,
    busy,
  };
}
