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
import { isAliveOrSuspect } from '../membership/census.ts';
import { sendMessages } from '../gossip/gossip.ts';
import { applyDead, expireSuspicion } from '../membership/nodes.ts';
import { accusationOf, gossipAccusationAgain } from './accusations.ts';
import { Probe } from './probe.ts';
import type { Outcome, Plan } from './probe.ts';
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
  /** `undefined` while the verification waits for its turn. */
  probe: Probe | undefined;
}

export class Verifications {
  readonly #byName = new Map<string, Verification>();
  readonly #waiting = new Set<Verification>();
  readonly #deaths: RecentDeaths;

  constructor(deaths: RecentDeaths) {
    this.#deaths = deaths;
  }

  /** Handles a dead message from another node. */
  received(ctx: DetectionScope, dead: Dead, cause: Cause): void {
    const member = ctx.members.get(dead.node);
    if (member === undefined || !needsVerification(ctx, dead, member)) {
      return applyDead(ctx, dead, cause);
    }
    const verification = this.#of(ctx, member, dead.incarnation);
    if (verification.verdict !== undefined) return;
    verification.verdict = { dead, cause };
    if (verification.probe === undefined) this.#startWaiting(ctx);
    else dial(ctx, verification.probe);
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
    if (isVerified(ctx, suspicion)) return expireSuspicion(ctx, suspicion);
    this.#of(ctx, ctx.members.get(name) as Member, incarnation).expired = suspicion;
    this.suspected(ctx, name, incarnation);
  }

  /** Returns the verification of a member. Queues a new one if there is none for this accusation. */
  #of(ctx: DetectionScope, target: Member, incarnation: number): Verification {
    const known = this.#byName.get(target.name);
    if (known !== undefined) {
      if (isCurrent(ctx, known) && known.incarnation >= incarnation) return known;
      this.#remove(known);
    }
    const verification: Verification = {
      target,
      incarnation,
      verdict: undefined,
      expired: known?.expired,
      probe: undefined,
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
      else this.#remove(verification);
    }
  }

  #start(ctx: DetectionScope, verification: Verification): void {
    const probe = new Probe(ctx, 'verification', verification.target);
    verification.probe = probe;
    probe.run(plan(ctx, probe, verification), (outcome) => {
      this.#remove(verification);
      this.#conclude(ctx, verification, outcome);
      this.#startWaiting(ctx);
    });
    if (verification.verdict !== undefined) dial(ctx, probe);
  }

  /** Lets the accusation take effect, unless the member has answered, or has refuted it in the meantime. */
  #conclude(ctx: DetectionScope, verification: Verification, outcome: Outcome): void {
    const { target, verdict, expired } = verification;
    if (outcome === 'acked') {
      // Only an alive message ends a suspicion. The member gets another timeout to send one.
      if (expired !== undefined) ctx.suspicions.renew(ctx, expired);
      return;
    }
    if (!isCurrent(ctx, verification)) return;
    const suspicion = ctx.suspicions.get(target.name);
    if (suspicion !== undefined) suspicion.verifiedAt = ctx.now;
    if (verdict === undefined) {
      if (suspicion !== undefined && suspicion === expired) expireSuspicion(ctx, suspicion);
    } else if (outcome === 'refused') this.#deaths.declare(ctx, verdict.dead, verdict.cause);
    else applyDead(ctx, verdict.dead, verdict.cause);
  }

  #remove(verification: Verification): void {
    this.#byName.delete(verification.target.name);
    this.#waiting.delete(verification);
    verification.probe?.cancel();
  }
}

/** Spreads the pings over one probe interval. They become more frequent if a verdict arrives meanwhile. */
function* plan(ctx: DetectionScope, probe: Probe, verification: Verification): Plan {
  const { target, incarnation } = verification;
  const ackDueAt = ctx.now + ctx.roundTrips.ackMs(target.name);
  let progress = 0;
  while (progress < 1 && probe.refusals === 0 && isCurrent(ctx, verification)) {
    const { verdict } = verification;
    const accusation = verdict?.dead ?? accusationOf(ctx, { name: target.name, incarnation });
    const share = 1 / (verdict === undefined ? suspectPings : verdictPings);
    yield {
      udp: (ping) => sendMessages(ctx, target, [ctx.codec.encode(accusation), ping]),
      waitMs: share * ctx.options.probeIntervalMs,
      endsOn: 'refusal',
    };
    progress += share;
  }
  // A refusal may come from a proxy, so it counts only once the ack is overdue.
  if (ctx.now < ackDueAt) yield { waitMs: ackDueAt - ctx.now };
}

function dial(ctx: DetectionScope, probe: Probe): void {
  probe.send({ tcpTimeoutMs: ctx.options.probeIntervalMs });
}

/** Whether a dead message would make a member fail that has not yet ignored this node's own pings. */
function needsVerification(ctx: DetectionScope, dead: Dead, member: Member): boolean {
  const { node, from, incarnation } = dead;
  if (from.length > nodeNameLengthMax) return false;
  if (from === node || ctx.isSelf(node)) return false;
  if (!isAliveOrSuspect(member) || incarnation < member.incarnation) return false;
  return !isVerified(ctx, ctx.suspicions.get(node));
}

/** Only a recent silence counts. A suspicion that nobody confirms lasts so long that the cut might have ended. */
function isVerified(ctx: DetectionScope, suspicion: Suspicion | undefined): boolean {
  return suspicion !== undefined && ctx.now - suspicion.verifiedAt <= suspicion.minMs;
}

/** Whether the accusation still applies: the member has not refuted it, moved, failed or left. */
function isCurrent(ctx: DetectionScope, { target, incarnation }: Verification): boolean {
  const member = ctx.members.get(target.name);
  if (member === undefined || !isAliveOrSuspect(member)) return false;
  return member.incarnation <= incarnation && sameAddress(member, target);
}
