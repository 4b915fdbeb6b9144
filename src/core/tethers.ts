/**
 * Tethers are idle TCP connections between Folkmoot nodes that reveal the death of a process (docs/internals/adr/0011).
 * When a process dies, its kernel closes its tethers, and the nodes at the other ends check what happened ({@link
 * ./death-checks.ts}).
 *
 * Each node dials the next Folkmoot nodes on the ring, and both ends watch the connection. The dialler asks for a
 * tether with an ordinary stream ping that has an extra field. A Go agent ignores that field and answers as usual, and
 * is not asked again.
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

/** How many other nodes a node dials. */
export const tethersDialled = 2;

/** The most tethers that a node accepts. Usually it has about as many as it dials, but more while the ring changes. */
export const tethersAcceptedMax = 16;

/**
 * A node dials as soon as it has joined, because processes often die while they start. In a burst of
 * joins it waits this long, so that the dials do not delay the other joins.
 */
const burstDelayMs = 25;

/** How soon a node with fewer than {@link tethersDialled} tethers dials after nodes came or went. */
const firstDelayMs = 200;

/**
 * The same delay for a node that has enough tethers. It is longer, so that a growing cluster does not dial
 * continuously.
 */
const reviewDelayMs = 1_000;

/** Surplus tethers are only released once no node has come or gone for this long. */
const settledMs = 500;

/** Delay from the end of one dial, successful or not, to the next. */
const nextDelayMs = 50;

/** The delay before a node that was unreachable or had no room is dialled again. */
const retry = { firstMs: 10_000, maxMs: 60 * 60 * 1_000 } as const;

interface Tether {
  readonly name: string;
  readonly isDialled: boolean;
}

/** A node that is not dialled until a given time. For a node that does not support tethers, that time is `Infinity`. */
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

  /**
   * Called after each step: reacts to nodes that came or went, and releases all tethers once this
   * node has left.
   */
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

  /**
   * Called by the timer: dials missing neighbours and releases tethers that are no longer needed.
   */
  review(ctx: Context): void {
    if (ctx.now < this.#reviewAt) return;
    this.#reviewAt = Infinity;
    if (ctx.localState !== 'alive') return;
    for (const name of this.#passedOver.keys()) {
      if (!isLive(ctx.members.get(name))) this.#passedOver.delete(name);
    }
    const { ring } = ctx;
    const hasSettled = ring !== undefined && ctx.now - this.#changedAt >= settledMs;
    // The neighbours are only final once the cluster has settled. Until then any node will do.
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

  /** Takes the reply of a dialled node. */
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
   * Answers a ping on a stream. If the ping asks for a tether and there is room, also returns the number of the new
   * tether.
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
    // The dialler has lost its end of any earlier tether; otherwise it would not dial again.
    for (const [tether, other] of accepted) if (other.name === name) this.#release(ctx, tether);
    this.#last += 1;
    this.#held.set(this.#last, { name, isDialled: false });
    return { ack: { ...ack, tethers: tethersVersion }, tether: this.#last };
  }

  /**
   * Called when a tether closed. Returns the name of the node at the other end, unless this node
   * had released the tether.
   */
  closed(ctx: Context, tether: number): string | undefined {
    const closed = this.#held.get(tether);
    if (closed === undefined) return undefined;
    this.#held.delete(tether);
    this.#reviewSoon(ctx);
    return closed.name;
  }

  /** The names of the nodes at the other ends. */
  get names(): ReadonlySet<string> {
    return new Set(Array.from(this.#held.values(), ({ name }) => name));
  }

  /**
   * How many more tethers this node needs so that its death is noticed. Tethers that other nodes have dialled count
   * too.
   */
  get #lacking(): number {
    return Math.max(0, tethersDialled - this.#held.size - this.#dialling.size);
  }

  #holds(name: string): boolean {
    for (const tether of this.#held.values()) if (tether.name === name) return true;
    return false;
  }

  /**
   * The nodes to hold tethers with: the next ones on the ring, except those that are passed over.
   */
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
    // A node with a newer incarnation may be another process.
    return passed === undefined || passed.incarnation !== incarnation ? 0 : passed.until;
  }

  #dial(ctx: Context, member: Member): void {
    const { name } = member;
    if (this.#dialling.has(name)) return;
    this.#dialling.add(name);
    // A node accepts tethers only from nodes that it knows, and gossip may not have reached it yet.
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
