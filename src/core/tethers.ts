/**
 * Tethers are idle TCP connections between Folkmoot nodes that reveal the death of a process (docs/internals/adr/0011).
 * When a process dies, the kernel closes its tethers. The nodes at the other ends then check whether the process is
 * dead ({@link ./death-checks.ts}).
 *
 * Each node dials the next Folkmoot nodes on the ring (the live nodes, sorted by name). Both ends watch the connection.
 * The dialling node asks for a tether with an ordinary TCP ping that has an extra field. A Go agent ignores that field
 * and answers as usual, so it is not asked again.
 */

import { backOffMs } from '../model/back-off.ts';
import { holdsTether } from '../model/message.ts';
import type { Ack, Ping, StreamMessage } from '../model/message.ts';
import type { Member } from '../model/member.ts';
import { indexAfter } from './ring.ts';
import type { Context } from './context.ts';
import { isLive } from './context.ts';
import { sendMessages } from './gossip.ts';
import { aliveOf } from './nodes.ts';
import { addressOf, pingFor } from './prober.ts';

/** The version of the tether protocol. */
const tethersVersion = 1;

/** Number of tethers (idle TCP connections) that each node opens to other nodes. */
export const tethersDialled = 2;

/** Maximum number of incoming tethers. A node usually has about {@link tethersDialled}, but more during churn. */
export const tethersAcceptedMax = 16;

/**
 * Delay before the first dials of a node that joined in a burst of joins, so that the dials do not slow the other
 * joins. Other nodes dial as soon as they have joined, because processes often die while they start.
 */
const burstDelayMs = 25;

/** Delay from a membership change to the next dial, if the node has fewer than {@link tethersDialled} tethers. */
const firstDelayMs = 200;

/**
 * Delay from a membership change to the next dial, if the node has enough tethers. This delay is longer, so that a
 * growing cluster does not dial continuously.
 */
const reviewDelayMs = 1_000;

/** Minimum time without a membership change before surplus tethers are closed. */
const settledMs = 500;

/** Delay from the end of one connection attempt, successful or not, to the next attempt. */
const nextDelayMs = 50;

/** The back-off before this node dials a peer again that was unreachable or had too many tethers. */
const retry = { firstMs: 10_000, maxMs: 60 * 60 * 1_000 } as const;

interface Tether {
  readonly name: string;
  readonly isDialled: boolean;
}

/** A node to skip when dialling, until the time `until`. `until` is `Infinity` if the node does not support tethers. */
interface PassedOver {
  readonly incarnation: number;
  readonly failures: number;
  readonly until: number;
}

export class Tethers {
  readonly #held = new Map<number, Tether>();
  readonly #dialling = new Set<string>();
  /** At most one entry per member. */
  readonly #passedOver = new Map<string, PassedOver>();
  #last = 0;
  #changesSeen = 0;
  #changedAt = -Infinity;
  #reviewAt = Infinity;
  /** True from the reply to this node's first join until its first dials. */
  #isNewcomer = false;

  get size(): number {
    return this.#held.size;
  }

  /** Called before the reply to a join is merged. */
  joining(ctx: Context): void {
    if (!ctx.hasPeers) this.#isNewcomer = true;
  }

  /** Called after each engine step. Reacts to membership changes. Closes all tethers after this node has left. */
  consider(ctx: Context): void {
    const hasLeft = ctx.localState === 'left';
    if (ctx.liveChanges === this.#changesSeen && !(hasLeft && this.#held.size > 0)) return;
    this.#changesSeen = ctx.liveChanges;
    this.#changedAt = ctx.now;
    for (const [tether, { name }] of this.#held) {
      if (hasLeft || !isLive(ctx.members.get(name))) this.#release(ctx, tether);
    }
    if (!hasLeft && ctx.hasPeers) this.#reviewSoon(ctx);
  }

  /** Called by the timer. Opens missing tethers (idle TCP connections), and closes those that are no longer needed. */
  review(ctx: Context): void {
    if (ctx.now < this.#reviewAt) return;
    this.#reviewAt = Infinity;
    if (ctx.localState !== 'alive') return;
    for (const name of this.#passedOver.keys()) {
      if (!isLive(ctx.members.get(name))) this.#passedOver.delete(name);
    }
    const { ring } = ctx;
    const hasSettled = ring !== undefined && ctx.now - this.#changedAt >= settledMs;
    // The ring neighbours are final only when the membership is stable. Until then, any node is good enough.
    const wanted = this.#next(ctx, ring ?? ctx.roster.names);
    const missing = wanted.filter(({ name }) => !this.#holds(name));
    const dialled = hasSettled ? missing : missing.slice(0, this.#lacking);
    for (const member of dialled) this.#dial(ctx, member);
    this.#isNewcomer = false;
    if (!hasSettled) return this.#reviewIn(ctx, reviewDelayMs);
    if (missing.length > 0) return;
    const names = new Set(wanted.map(({ name }) => name));
    for (const [tether, { name, isDialled }] of this.#held) {
      if (isDialled && !names.has(name)) this.#release(ctx, tether);
    }
  }

  /** Handles a node's reply to the request for a tether. */
  replied(
    ctx: Context,
    asked: { readonly name: string; readonly tether: number },
    reply: StreamMessage,
  ): void {
    const { name, tether } = asked;
    this.#dialling.delete(name);
    if (holdsTether(reply)) {
      this.#held.set(tether, { name, isDialled: true });
      this.#passedOver.delete(name);
    } else if (reply.kind === 'ack' && reply.tethers !== undefined) this.#retryLater(ctx, name);
    else this.#passOver(ctx, name, Infinity);
    this.#reviewIn(ctx, nextDelayMs);
  }

  /** Called when a dialled node could not be reached. */
  failed(ctx: Context, name: string): void {
    this.#dialling.delete(name);
    this.#retryLater(ctx, name);
    this.#reviewIn(ctx, nextDelayMs);
  }

  /**
   * Answers a TCP ping. If the ping requests a tether (an idle connection to keep open) and the limit allows it, also
   * returns the id of the new tether.
   */
  answer(ctx: Context, ping: Ping): { readonly ack: Ack; readonly tether: number | undefined } {
    const ack: Ack = { kind: 'ack', sequence: ping.sequence, payload: null };
    if (ping.tethers === undefined || !ctx.options.tethers) return { ack, tether: undefined };
    const name = ping.sourceNode;
    const accepted = [...this.#held].filter(([, { isDialled }]) => !isDialled);
    const hasRoom = accepted.length < tethersAcceptedMax;
    if (!hasRoom || ctx.localState !== 'alive' || !isLive(ctx.members.get(name))) {
      return { ack: { ...ack, tethers: 0 }, tether: undefined };
    }
    // Closes any earlier tether from the same node. That node has lost its end, or it would not dial again.
    for (const [tether, other] of accepted) if (other.name === name) this.#release(ctx, tether);
    this.#last += 1;
    this.#held.set(this.#last, { name, isDialled: false });
    return { ack: { ...ack, tethers: tethersVersion }, tether: this.#last };
  }

  /** Called when a tether has closed. Returns the peer's name, or `undefined` if this node closed the tether itself. */
  closed(ctx: Context, tether: number): string | undefined {
    const closed = this.#held.get(tether);
    if (closed === undefined) return undefined;
    this.#held.delete(tether);
    this.#reviewSoon(ctx);
    return closed.name;
  }

  /** The names of the nodes to which this node has a tether (an idle TCP connection). */
  get names(): ReadonlySet<string> {
    return new Set(Array.from(this.#held.values(), ({ name }) => name));
  }

  /** How many more tethers this node needs, so that its death would be noticed. Incoming tethers count too. */
  get #lacking(): number {
    return Math.max(0, tethersDialled - this.#held.size - this.#dialling.size);
  }

  #holds(name: string): boolean {
    for (const tether of this.#held.values()) if (tether.name === name) return true;
    return false;
  }

  /** The nodes that this node should have tethers to: its successors on the ring, except those in `#passedOver`. */
  #next(ctx: Context, ring: readonly string[]): readonly Member[] {
    const next: Member[] = [];
    const first = indexAfter(ring, ctx.options.name);
    let retryAt = Infinity;
    for (let step = 0; step < ring.length && next.length < tethersDialled; step += 1) {
      const member = ctx.members.get(ring[(first + step) % ring.length] as string);
      if (member === undefined || !isLive(member) || ctx.isSelf(member.name)) continue;
      const until = this.#holds(member.name) ? 0 : this.#passedOverUntil(member);
      if (until <= ctx.now) next.push(member);
      else retryAt = Math.min(retryAt, until);
    }
    if (retryAt < Infinity) this.#reviewIn(ctx, retryAt - ctx.now);
    return next;
  }

  #passedOverUntil({ name, incarnation }: Member): number {
    const passed = this.#passedOver.get(name);
    // A node with a newer incarnation may have restarted, so it is tried again at once.
    return passed === undefined || passed.incarnation !== incarnation ? 0 : passed.until;
  }

  #dial(ctx: Context, member: Member): void {
    const { name } = member;
    if (this.#dialling.has(name)) return;
    this.#dialling.add(name);
    // Sends this node's alive message first. The peer accepts only known nodes, and gossip may not have reached it yet.
    if (this.#isNewcomer) sendMessages(ctx, member, [ctx.codec.encode(aliveOf(ctx, ctx.self))]);
    this.#last += 1;
    const tether = this.#last;
    ctx.outputs.push({
      kind: 'exchange',
      exchange: ctx.exchanges.open({ kind: 'tether', name, tether }),
      to: addressOf(member),
      request: { ...pingFor(ctx, member, ctx.nextSequence()), tethers: tethersVersion },
      expectsReply: true,
      timeoutMs: ctx.options.streamTimeoutMs,
      tether,
    });
  }

  #retryLater(ctx: Context, name: string): void {
    this.#passOver(ctx, name, (this.#passedOver.get(name)?.failures ?? 0) + 1);
  }

  /** `failures` is `Infinity` for a node that does not support tethers. */
  #passOver(ctx: Context, name: string, failures: number): void {
    const member = ctx.members.get(name);
    if (member === undefined) return;
    const { incarnation } = member;
    const until = failures === Infinity ? Infinity : ctx.now + backOffMs(failures, retry);
    this.#passedOver.set(name, { incarnation, failures, until });
  }

  #release(ctx: Context, tether: number): void {
    this.#held.delete(tether);
    ctx.outputs.push({ kind: 'release-tether', tether });
  }

  #reviewSoon(ctx: Context): void {
    if (this.#isNewcomer) return this.#reviewIn(ctx, ctx.now < ctx.burstEndsAt ? burstDelayMs : 0);
    this.#reviewIn(ctx, this.#lacking > 0 ? firstDelayMs : reviewDelayMs);
  }

  #reviewIn(ctx: Context, delayMs: number): void {
    if (!ctx.options.tethers || ctx.now + delayMs >= this.#reviewAt) return;
    this.#reviewAt = ctx.now + delayMs;
    ctx.arm(delayMs, { kind: 'tethers' });
  }
}
