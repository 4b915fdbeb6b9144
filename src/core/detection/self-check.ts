/**
 * Finds out whether this node itself is cut off (docs/internals/adr/0018). The check starts when neither the target of
 * a probe nor most of its relays answer. In each round, the node pings a sample of the members. The rounds continue
 * until most members answer again, or until no member is left to ask. The result is `ctx.reach`, which decides
 * whether this node may gossip its verdicts.
 */

import type { Member } from '../../model/member.ts';
import type { Ack } from '../../model/message.ts';
import { sample } from '../../model/random.ts';
import type { DetectionScope, Writes } from '../scopes.ts';
import { isLive } from '../membership/census.ts';
import { sendMessages } from '../gossip/gossip.ts';
import { announceSelf } from '../membership/nodes.ts';
import { accuse, pingFor } from './prober.ts';

/** Maximum number of members that are pinged in one round. A round lasts one probe interval. */
export const selfCheckMembers = 12;

/** A round is bad if less than this share of the members answers. */
const badShare = 1 / 3;

/** A node is connected again when this share of the members answers. The gap to `badShare` keeps the result steady. */
const goodShare = 1 / 2;

/** Number of consecutive bad rounds after which this node is cut off. One sample can be unlucky. */
const badRoundsMin = 2;

interface Round {
  readonly asked: number;
  /** The members that have not answered yet, keyed by the sequence number of their ping. */
  readonly silent: Map<number, Member>;
  isSecondHalf: boolean;
}

export class SelfCheck {
  #round: Round | undefined;
  #badRounds = 0;
  /** When the check started, or when the last cut ended. */
  #connectedAt = 0;
  /** The end of the last round that nobody answered. */
  #isolatedAt = 0;
  /** The member that answered last. Each round asks it again, because a sample can miss the few that are reachable. */
  #lastHeard: string | undefined;

  /** Starts the check, unless it is running. */
  start(ctx: DetectionScope): void {
    if (this.#round !== undefined || ctx.localState !== 'alive') return;
    this.#connectedAt = ctx.now;
    this.#startRound(ctx);
  }

  #acked(ctx: DetectionScope, member: Member, sequence: number): void {
    ctx.pings.close(sequence);
    this.#round?.silent.delete(sequence);
    this.#lastHeard = member.name;
    // This node might have accused the member during the cut. Only the member's refutation can undo that.
    const state = ctx.members.get(member.name)?.nodeState;
    if (state === 'suspect' || state === 'failed') accuse(ctx, member);
  }

  /** Called by the timer, in the middle and at the end of each round. */
  due(ctx: DetectionScope): void {
    const round = this.#round;
    if (round === undefined) return;
    if (!round.isSecondHalf) {
      round.isSecondHalf = true;
      return pingSilent(ctx, round);
    }
    this.#round = undefined;
    for (const sequence of round.silent.keys()) ctx.pings.close(sequence);
    if (ctx.localState !== 'alive') return;
    this.#judge(ctx, round);
    this.#returnIfDue(ctx);
    if (ctx.reach !== 'most' || this.#badRounds > 0 || ctx.flapDamping.isSuppressed) {
      this.#startRound(ctx);
    }
  }

  #returnIfDue(ctx: DetectionScope & Writes<'refutations'>): void {
    const accusation = ctx.flapDamping.dueToRefute(ctx, this.#isolatedAt);
    if (accusation === undefined) return;
    const { incarnation, from: accuser } = accusation;
    ctx.refutations += 1;
    announceSelf(ctx, incarnation, { kind: 'refutation', accuser, claim: 'failed' });
  }

  #startRound(ctx: DetectionScope): void {
    const isAsked = (name: string): boolean => {
      const member = ctx.members.get(name);
      if (member === undefined || ctx.isSelf(name)) return false;
      // A member that failed during the cut still counts. Otherwise this node would seem connected among the few others.
      const hasJustFailed =
        member.nodeState === 'failed' && member.nodeStateSince >= this.#connectedAt;
      return isLive(member) || hasJustFailed;
    };
    const names = sample(ctx.roster.names, selfCheckMembers, ctx.random, isAsked);
    const last = this.#lastHeard;
    if (last !== undefined && isAsked(last) && !names.includes(last)) names[0] = last;
    const silent = new Map<number, Member>();
    for (const name of names) {
      const member = ctx.members.get(name) as Member;
      const acked = ({ sequence }: Ack): void => this.#acked(ctx, member, sequence);
      silent.set(ctx.pings.open('self-check', { acked }), member);
    }
    this.#round = { asked: silent.size, silent, isSecondHalf: false };
    pingSilent(ctx, this.#round);
  }

  #judge(ctx: DetectionScope & Writes<'reach'>, { asked, silent }: Round): void {
    const answered = asked - silent.size;
    // If a single member is silent, the fault is as likely to be that member's.
    this.#badRounds = asked > 1 && answered < badShare * asked ? this.#badRounds + 1 : 0;
    if (ctx.reach === 'most') {
      if (this.#badRounds < badRoundsMin) return;
      const text =
        'this node cannot reach most members, so the fault is probably its own: check its network and firewall';
      ctx.noteThrottled('warn', text, { asked, answered });
    } else if (answered >= goodShare * asked) return this.#reconnected(ctx, answered);
    ctx.reach = answered > 0 ? 'few' : 'none';
    if (answered === 0) this.#isolatedAt = ctx.now;
  }

  #reconnected(ctx: DetectionScope & Writes<'reach'>, answered: number): void {
    ctx.reach = 'most';
    this.#connectedAt = ctx.now;
    if (answered > 0)
      ctx.noteThrottled('info', 'this node reaches most of the live members again', {});
  }
}

function pingSilent(ctx: DetectionScope, { silent }: Round): void {
  for (const [sequence, member] of silent) {
    sendMessages(ctx, member, [ctx.codec.encode(pingFor(ctx, member, sequence))]);
  }
  ctx.arm(ctx.options.probeIntervalMs / 2, { kind: 'self-check' });
}
