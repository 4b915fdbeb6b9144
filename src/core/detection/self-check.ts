/**
 * Finds out whether this node itself is cut off (docs/internals/adr/0018), from the share of the members that answer in
 * the rounds of a roll call. The rounds continue until most members answer again, or until no member is left to ask.
 * The result is `ctx.reach`, which decides whether this node may gossip its verdicts.
 */

import type { DetectionScope, Writes } from '../scopes.ts';
import { isAliveOrSuspect } from '../membership/census.ts';
import { announceSelf } from '../membership/nodes.ts';

/** A round is bad if less than this share of the members answers. */
const badShare = 1 / 3;

/** A node is connected again when this share of the members answers. The gap to `badShare` keeps the result steady. */
const goodShare = 1 / 2;

/** Number of consecutive bad rounds after which this node is cut off. One sample can be unlucky. */
const badRoundsMin = 2;

export class SelfCheck {
  #badRounds = 0;
  /** When the check started, or when the last cut ended. */
  #connectedAt = 0;
  /** The end of the last round that nobody answered. */
  #isolatedAt = 0;

  /** Number of consecutive rounds in which few members have answered. */
  get badRounds(): number {
    return this.#badRounds;
  }

  start(ctx: DetectionScope): void {
    this.#connectedAt = ctx.now;
  }

  /** Whether a connected node would get an answer from this member. */
  counts(ctx: DetectionScope, name: string): boolean {
    const member = ctx.members.get(name);
    if (member === undefined || ctx.isSelf(name)) return false;
    // A member that failed during the cut still counts. Otherwise this node would seem connected among the few others.
    const hasJustFailed =
      member.nodeState === 'failed' && member.nodeStateSince >= this.#connectedAt;
    return isAliveOrSuspect(member) || hasJustFailed;
  }

  roundEnded(ctx: DetectionScope, asked: number, answered: number): void {
    this.#judge(ctx, asked, answered);
    this.#returnIfDue(ctx);
  }

  needsRound(ctx: DetectionScope): boolean {
    return ctx.reach !== 'most' || this.#badRounds > 0 || ctx.flapDamping.isSuppressed;
  }

  #returnIfDue(ctx: DetectionScope & Writes<'refutations'>): void {
    const accusation = ctx.flapDamping.dueToRefute(ctx, this.#isolatedAt);
    if (accusation === undefined) return;
    const { incarnation, from: accuser } = accusation;
    ctx.refutations += 1;
    announceSelf(ctx, incarnation, { kind: 'refutation', accuser, claim: 'failed' });
  }

  #judge(ctx: DetectionScope & Writes<'reach'>, asked: number, answered: number): void {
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
