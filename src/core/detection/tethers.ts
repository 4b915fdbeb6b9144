/**
 * A tether is an idle TCP connection between two Folkmoot nodes (docs/internals/adr/0011). When a process dies, the
 * kernel closes its tethers. The nodes at the other ends notice this at once, and check whether the process is dead
 * ({@link ./death-checks.ts}).
 *
 * Each node dials the Folkmoot nodes that follow it in name order. Both ends watch the connection. The dialling node
 * asks for a tether with an ordinary TCP ping that has an extra field. A Go agent ignores that field and sends a plain
 * ack. After a plain ack, the node does not dial the agent again.
 */

import { backOffMs } from '../../utils/back-off.ts';
import { holdsTether } from '../../model/messages/message.ts';
import type { Ack, Ping, StreamMessage } from '../../model/messages/message.ts';
import type { Member } from '../../model/members/member.ts';
import { indexAfter } from '../gossip/ring.ts';
import type { DetectionScope } from '../scopes.ts';
import { isAliveOrSuspect } from '../membership/census.ts';
import { sendMessages } from '../gossip/gossip.ts';
import { aliveOf } from '../membership/nodes.ts';
import { addressOf, pingFor } from './pings.ts';

const tetherProtocolVersion = 1;

/** Number of tethers that each node opens to other nodes. */
export const tethersDialled = 2;

/** Maximum number of incoming tethers. The usual number is {@link tethersDialled}. */
export const tethersAcceptedMax = 16;

/** Delay before a node opens missing tethers. The delay starts at a membership change. */
const firstDelayMs = 200;

/**
 * Delay before a node with enough tethers replaces some of them. The delay starts at a membership change. The delay is
 * long, so that nodes in a growing cluster do not reconnect all the time.
 */
const reviewDelayMs = 1_000;

/** Minimum time without a membership change before surplus tethers are closed. */
const settledMs = 500;

/** Delay from the end of one connection attempt, successful or not, to the next attempt. */
const nextDelayMs = 50;

/** The back-off before this node reconnects to a peer that was unreachable or already had too many connections. */
const retry = { firstMs: 10_000, maxMs: 60 * 60 * 1_000 } as const;

interface Tether {
  readonly name: string;
  readonly isDialled: boolean;
}

/** A node that must not be dialled before `until`. If the node does not support tethers, `until` is `Infinity`. */
interface PassedOver {
  readonly incarnation: number;
  readonly failures: number;
  readonly until: number;
}

export class Tethers {
  readonly #established = new Map<number, Tether>();
  /** When each pending request for a tether began, keyed by name. */
  readonly #dialling = new Map<string, number>();
  /** The nodes that this node does not dial for now, because an earlier attempt failed. Keyed by name. */
  readonly #passedOver = new Map<string, PassedOver>();
  #last = 0;
  #changesSeen = 0;
  #changedAt = -Infinity;
  #reviewAt = Infinity;
  /** Whether this node has just joined a cluster, and has not yet opened any tethers. */
  #isNewcomer = false;

  get size(): number {
    return this.#established.size;
  }

  /** Called before a join reply is merged. Marks this node as a newcomer if it has no peers yet. */
  joining(ctx: DetectionScope): void {
    if (!ctx.hasPeers) this.#isNewcomer = true;
  }

  /**
   * Called after each engine step. Updates the tethers after a membership change. Closes all tethers once this node has
   * left.
   */
  consider(ctx: DetectionScope): void {
    const hasLeft = ctx.localState === 'left';
    if (ctx.census.liveChanges === this.#changesSeen && !(hasLeft && this.#established.size > 0))
      return;
    this.#changesSeen = ctx.census.liveChanges;
    this.#changedAt = ctx.now;
    for (const [tether, { name }] of this.#established) {
      if (hasLeft || !isAliveOrSuspect(ctx.members.get(name))) this.#release(ctx, tether);
    }
    if (!hasLeft && ctx.hasPeers) this.#reviewSoon(ctx);
  }

  /** Called by the timer. Opens missing tethers, and closes those that are no longer needed. */
  review(ctx: DetectionScope): void {
    if (ctx.now < this.#reviewAt) return;
    this.#reviewAt = Infinity;
    if (ctx.localState !== 'alive') return;
    for (const name of this.#passedOver.keys()) {
      if (!isAliveOrSuspect(ctx.members.get(name))) this.#passedOver.delete(name);
    }
    const { ring } = ctx;
    const hasSettled = ring !== undefined && ctx.now - this.#changedAt >= settledMs;
    // `ring` holds the names in sorted order. It is `undefined` while a large cluster changes quickly. In that case,
    // choose the peers from the unsorted names.
    const wanted = this.#next(ctx, ring ?? ctx.roster.names);
    const missing = wanted.filter(({ name }) => !this.#holds(name));
    const dialled = hasSettled ? missing : missing.slice(0, this.#lacking);
    for (const member of dialled) this.#dial(ctx, member);
    this.#isNewcomer = false;
    if (!hasSettled) return this.#reviewIn(ctx, reviewDelayMs);
    if (missing.length > 0) return;
    const names = new Set(wanted.map(({ name }) => name));
    for (const [tether, { name, isDialled }] of this.#established) {
      if (isDialled && !names.has(name)) this.#release(ctx, tether);
    }
  }

  /** Handles the reply of a node that was asked for a tether. */
  replied(
    ctx: DetectionScope,
    asked: { readonly name: string; readonly tether: number },
    reply: StreamMessage,
  ): void {
    const { name, tether } = asked;
    // In a large cluster, the first probe of this member may be minutes away. The request took two round trips.
    const roundTripMs = (ctx.now - (this.#dialling.get(name) ?? -Infinity)) / 2;
    if (roundTripMs < ctx.options.probeTimeoutMs) ctx.roundTrips.measured(name, roundTripMs);
    this.#dialling.delete(name);
    if (holdsTether(reply)) {
      this.#established.set(tether, { name, isDialled: true });
      this.#passedOver.delete(name);
    } else if (reply.kind === 'ack' && reply.tethers !== undefined) this.#retryLater(ctx, name);
    else this.#passOver(ctx, name, Infinity);
    this.#reviewIn(ctx, nextDelayMs);
  }

  /** Called when a dialled node could not be reached. */
  failed(ctx: DetectionScope, name: string): void {
    this.#dialling.delete(name);
    this.#retryLater(ctx, name);
    this.#reviewIn(ctx, nextDelayMs);
  }

  /**
   * Answers a TCP ping. Some pings ask this node to keep the connection open as a tether. If this node agrees, the
   * result includes the id of the new tether.
   */
  answer(
    ctx: DetectionScope,
    ping: Ping,
  ): { readonly ack: Ack; readonly tether: number | undefined } {
    const ack: Ack = { kind: 'ack', sequence: ping.sequence, payload: null };
    if (ping.tethers === undefined || !ctx.options.tethers) return { ack, tether: undefined };
    const name = ping.sourceNode;
    const accepted = [...this.#established].filter(([, { isDialled }]) => !isDialled);
    const hasCapacity = accepted.length < tethersAcceptedMax;
    if (!hasCapacity || ctx.localState !== 'alive' || !isAliveOrSuspect(ctx.members.get(name))) {
      return { ack: { ...ack, tethers: 0 }, tether: undefined };
    }
    // A node dials again only if it has lost its tether. So close any older tether from the same node.
    for (const [tether, other] of accepted) if (other.name === name) this.#release(ctx, tether);
    this.#last += 1;
    this.#established.set(this.#last, { name, isDialled: false });
    return { ack: { ...ack, tethers: tetherProtocolVersion }, tether: this.#last };
  }

  /**
   * Handles a tether that has closed. Returns the peer's name, or `undefined` if this node closed the tether itself.
   */
  closed(ctx: DetectionScope, tether: number): string | undefined {
    const closed = this.#established.get(tether);
    if (closed === undefined) return undefined;
    this.#established.delete(tether);
    this.#reviewSoon(ctx);
    return closed.name;
  }

  /** The names of the nodes to which this node has a tether. */
  get names(): ReadonlySet<string> {
    return new Set(Array.from(this.#established.values(), ({ name }) => name));
  }

  /** Whether a member has answered a request for a tether as a Serf agent does. */
  isUnsupportedBy(member: Member): boolean {
    return this.#passedOverUntil(member) === Infinity;
  }

  /** How many more tethers this node needs. Pending tethers are treated as open. */
  get #lacking(): number {
    return Math.max(0, tethersDialled - this.#established.size - this.#dialling.size);
  }

  #holds(name: string): boolean {
    for (const tether of this.#established.values()) if (tether.name === name) return true;
    return false;
  }

  /** Returns the nodes to dial. These nodes follow this node in `ring`. Nodes in a back-off period are skipped. */
  #next(ctx: DetectionScope, ring: readonly string[]): readonly Member[] {
    const next: Member[] = [];
    const first = indexAfter(ring, ctx.options.name);
    let retryAt = Infinity;
    for (let step = 0; step < ring.length && next.length < tethersDialled; step += 1) {
      const member = ctx.members.get(ring[(first + step) % ring.length] as string);
      if (member === undefined || !isAliveOrSuspect(member) || ctx.isSelf(member.name)) continue;
      const until = this.#holds(member.name) ? 0 : this.#passedOverUntil(member);
      if (until <= ctx.now) next.push(member);
      else retryAt = Math.min(retryAt, until);
    }
    if (retryAt < Infinity) this.#reviewIn(ctx, retryAt - ctx.now);
    return next;
  }

  #passedOverUntil({ name, incarnation }: Member): number {
    const passed = this.#passedOver.get(name);
    // A node with a newer incarnation might have restarted, so its back-off ends.
    return passed === undefined || passed.incarnation !== incarnation ? 0 : passed.until;
  }

  #dial(ctx: DetectionScope, member: Member): void {
    const { name } = member;
    if (this.#dialling.has(name)) return;
    this.#dialling.set(name, ctx.now);
    // The peer refuses unknown nodes, and might not know this node yet. So send this node's alive message first.
    if (this.#isNewcomer) sendMessages(ctx, member, [ctx.codec.encode(aliveOf(ctx, ctx.self))]);
    this.#last += 1;
    const tether = this.#last;
    ctx.outputs.push({
      kind: 'exchange',
      exchange: ctx.exchanges.open({ kind: 'tether', name, tether }),
      to: addressOf(member),
      request: {
        ...pingFor(ctx, member, ctx.pings.nextSequence()),
        tethers: tetherProtocolVersion,
      },
      expectsReply: true,
      timeoutMs: ctx.options.streamTimeoutMs,
      tether,
    });
  }

  #retryLater(ctx: DetectionScope, name: string): void {
    this.#passOver(ctx, name, (this.#passedOver.get(name)?.failures ?? 0) + 1);
  }

  /** Stops dialling a node for a back-off period. `failures` is `Infinity` if the node does not support tethers. */
  #passOver(ctx: DetectionScope, name: string, failures: number): void {
    const member = ctx.members.get(name);
    if (member === undefined) return;
    const { incarnation } = member;
    const until = failures === Infinity ? Infinity : ctx.now + backOffMs(failures, retry);
    this.#passedOver.set(name, { incarnation, failures, until });
  }

  #release(ctx: DetectionScope, tether: number): void {
    this.#established.delete(tether);
    ctx.outputs.push({ kind: 'release-tether', tether });
  }

  #reviewSoon(ctx: DetectionScope): void {
    // Processes often die while they start, so a new node does not wait.
    const delayMs = this.#lacking > 0 ? firstDelayMs : reviewDelayMs;
    this.#reviewIn(ctx, this.#isNewcomer ? 0 : delayMs);
  }

  #reviewIn(ctx: DetectionScope, delayMs: number): void {
    if (!ctx.options.tethers || ctx.now + delayMs >= this.#reviewAt) return;
    this.#reviewAt = ctx.now + delayMs;
    ctx.arm(delayMs, { kind: 'tethers' });
  }
}
