/**
 * Finds out whether this node itself is cut off (docs/internals/adr/0018). The check starts when neither the target of
 * a probe nor most of its relays answer. In each round, the node pings a sample of the members. The rounds continue
 * until most members answer again. The result is `ctx.reach`, which decides whom this node may accuse.
 */

import type { Member } from '../../model/member.ts';
import { sample } from '../../model/random.ts';
import type { Context, Reach } from '../context.ts';
import { isLive } from '../context.ts';
import { sendMessages } from '../gossip/gossip.ts';
import { announceSelf } from '../membership/nodes.ts';
import { accuse, indirectPingFor, pingFor } from './prober.ts';
import type { Verifications } from './verifications.ts';

/** Maximum number of members that are pinged in one round. A round lasts one probe interval. */
export const selfCheckMembers = 12;

/** A round is bad if less than this share of the members answers. */
const badShare = 1 / 3;

/** A node is connected again when this share of the members answers. The gap to `badShare` keeps the result steady. */
const goodShare = 1 / 2;

/** Number of consecutive bad rounds after which this node is cut off. One sample can be unlucky. */
const badRoundsMin = 2;

/** A relay is asked to ping `asked` silent members. If `wanted` of them answer, others reach what this node cannot. */
const relayedPings = { asked: 3, wanted: 2 } as const;

/** The relayed pings must succeed twice within this many rounds. The result is then valid for as many rounds. */
const relayedRounds = 5;

interface Round {
  readonly asked: number;
  /** The members that have not answered yet, keyed by the sequence number of their ping. */
  readonly silent: Map<number, Member>;
  /** The sequence numbers of the relayed pings that have no answer yet. */
  readonly relayed: Set<number>;
  relayedAcks: number;
  isSecondHalf: boolean;
}

export class SelfCheck {
  readonly #verifications: Verifications;
  #round: Round | undefined;
  #badRounds = 0;
  /** When the check started, or when the last cut ended. */
  #connectedAt = 0;
  /** The member that answered last. */
  #relay: Member | undefined;
  /** When the relayed pings last succeeded. */
  #relayedAt = -Infinity;
  #relayedUntil = -Infinity;

  constructor(verifications: Verifications) {
    this.#verifications = verifications;
  }

  /** Starts the check, unless it is running. */
  start(ctx: Context): void {
    if (this.#round !== undefined || ctx.localState !== 'alive') return;
    this.#connectedAt = ctx.now;
    this.#relay = undefined;
    this.#startRound(ctx);
  }

  acknowledged(ctx: Context, sequence: number): void {
    const round = this.#round;
    if (round === undefined) return;
    if (round.relayed.delete(sequence)) round.relayedAcks += 1;
    const member = round.silent.get(sequence);
    if (member === undefined) return;
    round.silent.delete(sequence);
    this.#relay = member;
    // This node might have accused the member during the cut. Only the member's refutation can undo that.
    const state = ctx.members.get(member.name)?.nodeState;
    if (state === 'suspect' || state === 'failed') accuse(ctx, member);
  }

  /** Called by the timer, in the middle and at the end of each round. */
  due(ctx: Context): void {
    const round = this.#round;
    if (round === undefined) return;
    if (!round.isSecondHalf) return this.#askAgain(ctx, round);
    this.#round = undefined;
    if (ctx.localState !== 'alive') return;
    this.#judge(ctx, round);
    if (ctx.reach !== 'relayed') this.#returnIfDue(ctx);
    if (ctx.reach !== 'most' || this.#badRounds > 0 || ctx.flapDamping.isHolding) {
      this.#startRound(ctx);
    }
  }

  #returnIfDue(ctx: Context): void {
    const accusation = ctx.flapDamping.dueToRefute(ctx, this.#connectedAt, ctx.reach === 'most');
    if (accusation === undefined) return;
    const { incarnation, from: accuser } = accusation;
    ctx.refutations += 1;
    announceSelf(ctx, incarnation, { kind: 'refutation', accuser, claim: 'failed' });
  }

  #startRound(ctx: Context): void {
    const names = sample(ctx.roster.names, selfCheckMembers, ctx.random, (name) => {
      const member = ctx.members.get(name);
      if (member === undefined || ctx.isSelf(name)) return false;
      // A member that failed during the cut still counts. Otherwise this node would seem connected among the few rest.
      const hasJustFailed =
        member.nodeState === 'failed' && member.nodeStateSince >= this.#connectedAt;
      return isLive(member) || hasJustFailed;
    });
    const silent = new Map(
      names.map((name) => [ctx.nextSequence(), ctx.members.get(name) as Member]),
    );
    const asked = silent.size;
    this.#round = { asked, silent, relayed: new Set(), relayedAcks: 0, isSecondHalf: false };
    pingSilent(ctx, this.#round);
  }

  #askAgain(ctx: Context, round: Round): void {
    round.isSecondHalf = true;
    pingSilent(ctx, round);
    const relay = this.#relay;
    if (relay === undefined || shareOf(round) >= goodShare) return;
    const targets = [...round.silent.values()].filter(({ name }) => name !== relay.name);
    const requests = targets.slice(0, relayedPings.asked).map((target) => {
      const sequence = ctx.nextSequence();
      round.relayed.add(sequence);
      return ctx.codec.encode(indirectPingFor(ctx, target, { sequence, nack: false }));
    });
    if (requests.length > 0) sendMessages(ctx, relay, requests);
  }

  #judge(ctx: Context, round: Round): void {
    const { asked } = round;
    const answered = asked - round.silent.size;
    // If a single member is silent, the fault is as likely to be that member's.
    this.#badRounds = asked > 1 && shareOf(round) < badShare ? this.#badRounds + 1 : 0;
    if (round.relayedAcks >= relayedPings.wanted) {
      const validMs = relayedRounds * ctx.options.probeIntervalMs;
      if (ctx.now - this.#relayedAt <= validMs) this.#relayedUntil = ctx.now + validMs;
      this.#relayedAt = ctx.now;
    }
    if (ctx.reach === 'most') {
      if (this.#badRounds < badRoundsMin) return;
      const text =
        'this node cannot reach most members, so the fault is probably its own: check its network and firewall';
      ctx.noteThrottled('warn', text, { asked, answered });
    } else if (shareOf(round) >= goodShare) return this.#reconnected(ctx);
    ctx.reach = this.#reachOf(ctx, answered);
  }

  #reachOf(ctx: Context, answered: number): Reach {
    if (ctx.now < this.#relayedUntil) return 'relayed';
    return answered > 0 ? 'few' : 'none';
  }

  #reconnected(ctx: Context): void {
    ctx.reach = 'most';
    this.#connectedAt = ctx.now;
    this.#relayedUntil = -Infinity;
    // A member's silence during the cut says nothing about the member.
    ctx.suspicions.unverify();
    this.#verifications.restart(ctx);
    ctx.noteThrottled('info', 'this node reaches most of the live members again', {});
  }
}

function pingSilent(ctx: Context, { silent }: Round): void {
  for (const [sequence, member] of silent) {
    sendMessages(ctx, member, [ctx.codec.encode(pingFor(ctx, member, sequence))]);
  }
  ctx.arm(ctx.options.probeIntervalMs / 2, { kind: 'self-check' });
}

/** The share of the pinged members that has answered. */
function shareOf({ asked, silent }: Round): number {
  return asked === 0 ? 0 : (asked - silent.size) / asked;
}
