/**
 * The part of an examination that other members do: they test the connection to the member that
 * asks, and report the result. A query spreads through all members, while the answer goes straight
 * to the asker (and through relays). This gives results even if a connection works in one direction
 * only.
 */

import type { FolkmootNode } from '../../index.ts';
import { isObject } from '../../model/is-object.ts';
import { echoMsMax, visitsMax } from './limits.ts';
import { testReachability } from './reachability.ts';
import type { Reachability } from './reachability.ts';

/** The query that asks for a {@link VisitReport}. */
export const visitQuery = 'folkmoot:doctor';
/** The query that asks for any answer, which goes straight to the asker. */
export const echoQuery = 'folkmoot:doctor-echo';

/** A member's report on its connection to the asker. */
export interface VisitReport extends Omit<Reachability, 'stream'> {
  /** The error for a message of many packets over TCP; empty: none. */
  readonly stream: string;
  /**
   * Whether packets from the asker arrive. If they do although no ping was acknowledged, it is the
   * asker that receives nothing.
   */
  readonly hears: boolean;
  /** Whether the member declined, because it takes part in too many examinations. */
  readonly busy: boolean;
}

type VisitingNode = Pick<FolkmootNode, 'answer' | 'query' | 'members' | 'ping'>;

const nothing: VisitReport = {
  dialled: '',
  tcp: '',
  stream: '',
  udp: 0,
  hears: false,
  busy: false,
};

/** Takes part in the examinations of other members until the node is shut down. */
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

/** Tests only the known address of the asker, so that nobody can make members dial a third party. */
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

/**
 * Parses a member's report; `undefined` if the answer is none, because another program may answer
 * queries of this name.
 */
export function readReport(answer: Uint8Array): VisitReport | undefined {
  let value: unknown;
  try {
    value = JSON.parse(Buffer.from(answer).toString());
  } catch {
    return undefined;
  }
  if (!isObject(value)) return undefined;
  const { dialled, tcp, stream, udp, hears, busy } = value;
  const isReport =
    typeof dialled === 'string' &&
    typeof tcp === 'string' &&
    typeof stream === 'string' &&
    typeof udp === 'number' &&
    typeof hears === 'boolean' &&
    typeof busy === 'boolean';
  return isReport ? { dialled, tcp, stream, udp, hears, busy } : undefined;
}
