/** Sends `suspect` messages outside the normal gossip, so that the accused member gets more chances to refute them. */

import type { Suspect } from '../../model/messages/message.ts';
import { randomInteger } from '../../utils/random.ts';
import { sendMessages } from '../gossip/gossip.ts';
import type { DetectionScope } from '../scopes.ts';
import type { Timer } from '../timer.ts';
import type { Suspicion } from './suspicions.ts';

/** The number of repeats within the shortest suspicion timeout. Heavy packet loss needs that many. */
const repeatsPerTimeout = 12;

/** This node's `suspect` message about one incarnation of a member. */
export function accusationOf(
  ctx: DetectionScope,
  { name: node, incarnation }: { readonly name: string; readonly incarnation: number },
): Suspect {
  return { kind: 'suspect', incarnation, node, from: ctx.options.name };
}

/** Sends this node's accusation directly to the member. */
export function accuse(ctx: DetectionScope, { name }: { readonly name: string }): void {
  const target = ctx.members.get(name);
  if (target !== undefined)
    sendMessages(ctx, target, [ctx.codec.encode(accusationOf(ctx, target))]);
}

/** An accuser may be unable to hear the refutation. If it gossips the accusation again, those who have heard it answer. */
export function gossipAccusationAgain(ctx: DetectionScope, suspicion: Suspicion): void {
  const accusation = ctx.codec.encode(accusationOf(ctx, suspicion));
  // A message that counts as sent once gets no first round, and goes to random members. A firewall may hide all the
  // fixed receivers of a first round.
  const transmitsSoFar = 1;
  ctx.broadcasts.nodes.putBack(accusation, transmitsSoFar, suspicion.name);
}

/**
 * Sends the accusation of a member that has missed a roll call, alternately to a relay and to the member. Gossip is not
 * enough, because most of it may go to members that this node cannot reach. Behind a firewall, only a relay can pass
 * the accusation on, and answer with the refutation. Returns false if the absence has ended.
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
