/** What is known of a node and what is said of it, and which of the two stands in the order of SWIM. */

import * as fc from 'fast-check';
import type { PacketMessage } from '../../../src/model/messages/message.ts';
import { alive } from '../../support/engine/messages.ts';

type Claim = 'alive' | 'suspect' | 'dead';

/** What is known of a node, and what is said of it then, each with its incarnation. */
export interface Pair {
  readonly known: Claim;
  readonly knownAt: number;
  readonly said: Claim;
  readonly saidAt: number;
}

const claim = fc.constantFrom<Claim>('alive', 'suspect', 'dead');
const incarnation = fc.integer({ min: 1, max: 5 });

export const pairs: fc.Arbitrary<Pair> = fc.record({
  known: claim,
  knownAt: incarnation,
  said: claim,
  saidAt: incarnation,
});

/** SWIM's order: claims of one incarnation go from alive over suspect to dead; life needs a newer one. */
export function isStronger({ known, knownAt, said, saidAt }: Pair): boolean {
  if (said === 'alive') return saidAt > knownAt;
  const rank = { alive: 0, suspect: 1, dead: 2 } as const;
  return saidAt >= knownAt && rank[said] > rank[known];
}

/** The claim about `x`, by another node. */
export function claimOf(kind: Claim, at: number): PacketMessage {
  return kind === 'alive' ? alive('x', at) : { kind, node: 'x', incarnation: at, from: 'w' };
}
