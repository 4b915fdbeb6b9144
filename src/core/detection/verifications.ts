/**
 * Verifies an accusation before this node reports the accused member as failed (docs/internals/adr/0018). The accuser
 * might be the one that is cut off. So this node pings the member itself, and sends the accusation along with the ping.
 * The member fails only if it stays silent for a probe interval, or if its port refuses a connection.
 *
 * A suspected member is verified while the suspicion runs, and a dead process refuses a connection within one round
 * trip. So neither kind of real death has to wait for the verification.
 */

import { sameAddress } from '../../model/addresses/address.ts';
import type { Cause } from '../../model/members/fact.ts';
import type { Member } from '../../model/members/member.ts';
import type { Dead } from '../../model/messages/message.ts';
import { nodeNameLengthMax } from '../bounds.ts';
import type { DetectionScope } from '../scopes.ts';
import { isLive } from '../membership/census.ts';
import { sendMessages } from '../gossip/gossip.ts';
import { applyDead, expireSuspicion } from '../membership/nodes.ts';
import { gossipAccusationAgain } from './accusations.ts';
import { pingFor, pingOverTcp } from './pings.ts';
import type { RecentDeaths } from './recent-deaths.ts';
import type { Suspicion } from './suspicions.ts';

/** Maximum number of verifications that run at the same time. The others wait. This limits the pings to dead hosts. */
export const verificationsMax = 64;

/** Number of pings to a suspect. Two are enough, because gossip and regular probes also give it a chance to refute. */
const suspectPings = 2;

/** Number of pings to a member that another node has already declared failed. */
const verdictPings = 4;

interface Verification {
  readonly target: Member;
  /** The accused incarnation. It is higher than the target's if this node has missed an alive message. */
  readonly incarnation: number;
  /** The dead message that takes effect if the member stays silent. */
  verdict: { readonly dead: Dead; readonly cause: Cause } | undefined;
  /** The member's suspicion, if it has timed out and waits for this verification. */
  expired: Suspicion | undefined;
  /** The sequence number of the pings. `undefined` while the verification waits for its turn. */
  sequence: number | undefined;
  /** The part of the probe interval that the pings so far have covered, from 0 to 1. */
  progress: number;
  /** The time by which a live member has acked the first ping. */
  ackDueAt: number;
  wasRefused: boolean;
}

export class Verifications {
  readonly #byName = new Map<string, Verification>();
  readonly #waiting = new Set<Verification>();
  readonly #deaths: RecentDeaths;

  constructor(deaths: RecentDeaths) {
    this.#deaths = deaths;
  }

  /** Handles a dead message from another node. */
  heard(ctx: DetectionScope, dead: Dead, cause: Cause): void {
    const member = ctx.members.get(dead.node);
    if (member === undefined || !needsVerification(ctx, dead, member)) {
      return applyDead(ctx, dead, cause);
    }
    const verification = this.#of(ctx, member, dead.incarnation);
    if (verification.verdict !== undefined) return;
    verification.verdict = { dead, cause };
    if (verification.sequence === undefined) this.#startWaiting(ctx);
    else dial(ctx, member, verification.sequence);
  }

  /** Handles an ack that arrived by UDP or TCP. The member is alive, so the accusation has no effect. */
  #acked(ctx: DetectionScope, verification: Verification): void {
    this.#remove(ctx, verification);
    // Only an alive message ends a suspicion. The member gets another timeout to send one.
    if (verification.expired !== undefined) ctx.suspicions.renew(ctx, verification.expired);
    this.#startWaiting(ctx);
  }

  /** Verifies a suspect. Called halfway through the shortest timeout, and again at the end of a long one. */
  suspected(ctx: DetectionScope, name: string, incarnation: number): void {
    const suspicion = ctx.suspicions.get(name);
    if (suspicion?.incarnation !== incarnation) return;
    if (suspicion.accusers.includes(ctx.options.name)) gossipAccusationAgain(ctx, suspicion);
    this.#of(ctx, ctx.members.get(name) as Member, incarnation);
    this.#startWaiting(ctx);
  }

  /** Called when a suspicion has timed out. */
  expired(ctx: DetectionScope, name: string, token: number): void {
    const suspicion = ctx.suspicions.due(name, token);
    if (suspicion === undefined) return;
    const { incarnation } = suspicion;
    if (isVerified(ctx, suspicion) || ctx.options.actsAtOnce === true)
      return expireSuspicion(ctx, suspicion);
    this.#of(ctx, ctx.members.get(name) as Member, incarnation).expired = suspicion;
    this.suspected(ctx, name, incarnation);
  }

  /** Sends the next ping, or ends the verification. */
  #due(ctx: DetectionScope, verification: Verification, sequence: number): void {
    if (verification.progress < 1 && isCurrent(ctx, verification))
      ping(ctx, verification, sequence);
    else if (ctx.now >= verification.ackDueAt) this.#confirm(ctx, verification);
    else ctx.deadlines.arm(verification.ackDueAt, { kind: 'ping', sequence });
  }

  /** Returns the verification of a member. Queues a new one if there is none for this accusation. */
  #of(ctx: DetectionScope, target: Member, incarnation: number): Verification {
    const known = this.#byName.get(target.name);
    if (known !== undefined) {
      if (isCurrent(ctx, known) && known.incarnation >= incarnation) return known;
      this.#remove(ctx, known);
    }
    const verification: Verification = {
      target,
      incarnation,
      verdict: undefined,
      expired: known?.expired,
      sequence: undefined,
      progress: 0,
      ackDueAt: Infinity,
      wasRefused: false,
    };
    this.#byName.set(target.name, verification);
    this.#waiting.add(verification);
    return verification;
  }

  #startWaiting(ctx: DetectionScope): void {
    for (const verification of this.#waiting) {
      if (ctx.pings.of('verification').size >= verificationsMax) return;
      this.#waiting.delete(verification);
      if (isCurrent(ctx, verification)) this.#start(ctx, verification);
      else this.#remove(ctx, verification);
    }
  }

  #start(ctx: DetectionScope, verification: Verification): void {
    const sequence: number = ctx.pings.open('verification', {
      acked: () => this.#acked(ctx, verification),
      failed: ({ reason }) => {
        if (reason !== 'refused') return;
        // A refusal may come from a proxy, so it counts only once the ack is overdue.
        verification.progress = 1;
        verification.wasRefused = true;
        this.#due(ctx, verification, sequence);
      },
      due: () => this.#due(ctx, verification, sequence),
    });
    verification.sequence = sequence;
    verification.ackDueAt = ctx.now + ctx.roundTrips.ackMs(verification.target.name);
    ping(ctx, verification, sequence);
    if (verification.verdict !== undefined) dial(ctx, verification.target, sequence);
  }

  /** Lets the accusation take effect, unless the member has refuted it in the meantime. */
  #confirm(ctx: DetectionScope, verification: Verification): void {
    this.#remove(ctx, verification);
    const { target, verdict, expired, wasRefused } = verification;
    if (isCurrent(ctx, verification)) {
      const suspicion = ctx.suspicions.get(target.name);
      if (suspicion !== undefined) suspicion.verifiedAt = ctx.now;
      if (verdict !== undefined && wasRefused)
        this.#deaths.declare(ctx, verdict.dead, verdict.cause);
      else if (verdict !== undefined) applyDead(ctx, verdict.dead, verdict.cause);
      else if (suspicion !== undefined && suspicion === expired) expireSuspicion(ctx, suspicion);
    }
    this.#startWaiting(ctx);
  }

  #remove(ctx: DetectionScope, verification: Verification): void {
    this.#byName.delete(verification.target.name);
    this.#waiting.delete(verification);
    if (verification.sequence !== undefined) ctx.pings.close(verification.sequence);
  }
}

/** Whether a dead message would make a member fail that has not yet ignored this node's own pings. */
function needsVerification(ctx: DetectionScope, dead: Dead, member: Member): boolean {
  const { node, from, incarnation } = dead;
  if (ctx.options.actsAtOnce === true || from.length > nodeNameLengthMax) return false;
  if (from === node || ctx.isSelf(node)) return false;
  if (!isLive(member) || incarnation < member.incarnation) return false;
  return !isVerified(ctx, ctx.suspicions.get(node));
}

/** Only a recent silence counts. A suspicion that nobody confirms lasts so long that the cut might have ended. */
function isVerified(ctx: DetectionScope, suspicion: Suspicion | undefined): boolean {
  return suspicion !== undefined && ctx.now - suspicion.verifiedAt <= suspicion.minMs;
}

/** Whether the accusation still applies: the member has not refuted it, moved, failed or left. */
function isCurrent(ctx: DetectionScope, { target, incarnation }: Verification): boolean {
  const member = ctx.members.get(target.name);
  if (member === undefined || !isLive(member)) return false;
  return member.incarnation <= incarnation && sameAddress(member, target);
}

function ping(ctx: DetectionScope, verification: Verification, sequence: number): void {
  const { target, incarnation, verdict } = verification;
  const from = ctx.options.name;
  const accusation = verdict?.dead ?? { kind: 'suspect', incarnation, node: target.name, from };
  const parts = [accusation, pingFor(ctx, target, sequence)].map((part) => ctx.codec.encode(part));
  sendMessages(ctx, target, parts);
  const share = 1 / (verdict === undefined ? suspectPings : verdictPings);
  verification.progress += share;
  ctx.arm(share * ctx.options.probeIntervalMs, { kind: 'ping', sequence });
}

function dial(ctx: DetectionScope, target: Member, sequence: number): void {
  pingOverTcp(ctx, target, pingFor(ctx, target, sequence), ctx.options.probeIntervalMs);
}
