/**
 * Gives a member that has missed a roll call many chances to refute its suspicion. Gossip is not enough for that,
 * because most of it may go to members that this node cannot reach.
 */

import { randomInteger } from '../../utils/random.ts';
import { sendMessages } from '../gossip/gossip.ts';
import type { DetectionScope } from '../scopes.ts';
import type { Timer } from '../timer.ts';
import type { Suspicion } from './suspicions.ts';

/** The number of repeats within the shortest suspicion timeout. Heavy packet loss needs that many. */
const repeatsPerTimeout = 12;

/**
 * Sends the accusation alternately to a relay and to the member. Behind a firewall, only a relay can pass it on, and
 * answer with the refutation. Returns false if the absence has ended.
 */
export function repeatAccusation(
  ctx: DetectionScope,
  timer: Extract<Timer, { kind: 'absence' }>,
): boolean {
  const { name: node, since, relays, repeats } = timer;
  const suspicion = ctx.suspicions.get(node);
  if (suspicion?.absence?.at !== since) return false;
  const relay = repeats % 2 === 0 ? relays[randomInteger(ctx.random, relays.length)] : undefined;
  sendAccusation(ctx, suspicion, relay ?? node);
  ctx.arm(suspicion.minMs / repeatsPerTimeout, { ...timer, repeats: repeats + 1 });
  return true;
}

/** Names the first accuser, because with this node's name the message could count as a confirmation. */
export function sendAccusation(ctx: DetectionScope, suspicion: Suspicion, receiver: string): void {
  const { name: node, incarnation, accusers } = suspicion;
  const accusation = { kind: 'suspect', incarnation, node, from: accusers[0] as string } as const;
  const to = ctx.members.get(receiver);
  if (to !== undefined) sendMessages(ctx, to, [ctx.codec.encode(accusation)]);
}
