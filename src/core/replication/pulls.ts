/**
 * Fetches (pulls) missing catalogue data from peers over TCP. Each request starts after a short delay, because the data
 * may still arrive by UDP.
 */

import { catalogueBounds } from '../../model/messages/catalogue-message.ts';
import type { CatalogueDeltas, OwnerHead } from '../../model/messages/catalogue-message.ts';
import type { StreamMessage } from '../../model/messages/message.ts';
import { isAhead } from '../../catalogue/order.ts';
import type { CatalogueState } from './state.ts';

/** Maximum number of concurrent pulls. Each pull goes to a different peer. */
const pullsMax = 4;

/** Bounds of the random delay before this node requests missing catalogue data. */
const pullDelayMsMin = 10;
const pullDelayMsMax = 50;

/**
 * Length of the pause before this node requests the same member's services again. The pause applies only after an
 * answer that was larger than a packet. A larger answer causes a longer pause. Without the pause, all nodes would keep
 * fetching from a member whose services keep changing.
 */
const cooldown = { minMs: 300, maxMs: 1_000, bytesPerMs: 32 };

/**
 * At startup, this node fetches the whole catalogue from `completePulls` peers. It tries at most `completeAttemptsMax`
 * peers.
 */
const completePulls = 2;
const completeAttemptsMax = 6;

interface Wanted {
  readonly head: OwnerHead;
  /** A peer that is known to have the wanted version, if there is one. */
  readonly peer: string | undefined;
}

/** What to request: the whole catalogue, the differences between the two catalogues, or specific newer versions. */
type Purpose = 'all' | 'difference' | 'wanted';

interface Running {
  readonly purpose: Purpose;
  readonly wanted: readonly Wanted[];
}

interface Started extends Running {
  readonly at: number;
  readonly heads: readonly OwnerHead[];
}

/** A peer's answer to a request for catalogue data. */
export interface PullResponse extends Pick<CatalogueDeltas, 'deltas' | 'unsure'> {
  /** The catalogue versions that this node sent in its request. Set only for a request for the whole catalogue. */
  readonly asked: readonly OwnerHead[] | undefined;
  /**
   * Whether this node should gossip the received changes. The value is `false` if this node fetched the whole catalogue
   * or compared catalogues. In those cases, most nodes already have the changes.
   */
  readonly shouldForward: boolean;
}

export class CataloguePulls {
  readonly #state: CatalogueState;
  /** For each member name, the version of that member's services that this node still has to fetch. */
  readonly #wanted = new Map<string, Wanted>();
  readonly #running = new Map<string, Started>();
  readonly #askedForAll = new Set<string>();
  /** For each member name, the earliest time at which this node may request that member's services again. */
  readonly #cooldownEndsAt = new Map<string, number>();
  #completeLeft = completePulls;
  #isArmed = false;

  constructor(state: CatalogueState) {
    this.#state = state;
  }

  /** The start time of the newest pending request for the whole catalogue. `-Infinity` if there is no such request. */
  get askingForAllSince(): number {
    const all = [...this.#running.values()].filter(({ purpose }) => purpose === 'all');
    return Math.max(...all.map(({ at }) => at));
  }

  isAsking(peer: string): boolean {
    return this.#running.has(peer);
  }

  /** Requests the whole catalogue from `peer`, unless too many requests are running. */
  askForAll(peer: string): void {
    const heads = [...this.#state.catalogue.heads()];
    const isStarted = this.#start(peer, heads, { purpose: 'all', wanted: [] });
    if (isStarted && this.#completeLeft > 0) this.#askedForAll.add(peer);
  }

  /** Schedules a request for a member's services. `head` is the wanted version, and `peer` is the preferred source. */
  want(head: OwnerHead, peer: string | undefined): void {
    const state = this.#state;
    if (!state.catalogue.isWanted(head, state.ctx.now)) return;
    const before = this.#wanted.get(head.owner);
    if (before === undefined || isAhead(head, before.head)) {
      this.#wanted.set(head.owner, { head, peer });
    }
    this.#arm();
  }

  /** Schedules a request for the whole catalogue, if such a request is still needed and a peer is available. */
  consider(): void {
    if (this.#completeLeft > 0 && this.#running.size === 0 && this.#state.peers.size > 0) {
      this.#arm();
    }
  }

  /** Called by the timer. Starts the scheduled requests for catalogue data. */
  due(): void {
    this.#isArmed = false;
    this.#pullAll();
    this.#pullWanted();
  }

  /** Compares catalogue versions with a peer over TCP. Used when the list of versions is too long for UDP packets. */
  compare(peer: string, heads: readonly OwnerHead[]): void {
    this.#start(peer, heads, { purpose: 'difference', wanted: [] });
  }

  /** Fetches all services of a member again. Services that were skipped because of a size limit might fit this time. */
  refill({ owner, epoch }: OwnerHead): void {
    const known = [{ owner, epoch, version: 0 }];
    this.#start(owner, known, { purpose: 'difference', wanted: [] });
  }

  /** Handles a peer's answer to a request for catalogue data. Returns `undefined` if the answer cannot be decoded. */
  replied(peer: string, message: StreamMessage): PullResponse | undefined {
    const running = this.#end(peer);
    const answer = this.#read(message);
    const owners = new Set(answer?.deltas.map(({ owner }) => owner));
    for (const { head } of running?.wanted ?? []) {
      // A peer omits a member's services if the peer's copy is incomplete. This node then asks the member directly.
      const { owner } = head;
      if (!owners.has(owner) && owner !== peer && this.#state.peers.has(owner)) {
        this.want(head, owner);
      }
    }
    if (answer === undefined) return undefined;
    const { ctx, packetBytesMax } = this.#state;
    const bytes = message.kind === 'user' ? message.payload.length : 0;
    if (bytes > packetBytesMax && running?.purpose === 'wanted') {
      const cooldownMs = Math.min(
        Math.max(cooldown.minMs, bytes / cooldown.bytesPerMs),
        cooldown.maxMs,
      );
      for (const owner of owners) this.#cooldownEndsAt.set(owner, ctx.now + cooldownMs);
    }
    const asked = running?.purpose === 'all' ? running.heads : undefined;
    if (asked !== undefined) this.#completeLeft -= 1;
    return { ...answer, asked, shouldForward: running?.purpose === 'wanted' };
  }

  failed(peer: string): void {
    this.#end(peer);
  }

  /** Schedules the next requests for catalogue data, after a request has succeeded or failed. */
  proceed(): void {
    if (this.#wanted.size > 0) this.#arm();
    this.consider();
  }

  #arm(): void {
    if (this.#isArmed) return;
    this.#isArmed = true;
    const { ctx } = this.#state;
    const delayMs = pullDelayMsMin + ctx.random() * (pullDelayMsMax - pullDelayMsMin);
    this.#state.arm(delayMs, 'pull');
  }

  /** At startup, fetches the whole catalogue from two peers, one after the other. */
  #pullAll(): void {
    const { peers, ctx } = this.#state;
    if (this.#completeLeft <= 0 || this.askingForAllSince > -Infinity) return;
    if (this.#askedForAll.size >= completeAttemptsMax) {
      this.#completeLeft = 0;
      return;
    }
    const isNew = (name: string): boolean => !this.#askedForAll.has(name);
    const [peer] = peers.sample(1, ctx.random, isNew);
    // The startup fetch ends if every current peer has been asked. Periodic comparisons cover peers that join later.
    if (peer === undefined && this.#askedForAll.size > 0) this.#completeLeft = 0;
    if (peer !== undefined) this.askForAll(peer);
  }

  #pullWanted(): void {
    const { catalogue, ctx } = this.#state;
    const byPeer = new Map<string, Wanted[]>();
    for (const [owner, until] of this.#cooldownEndsAt)
      if (until <= ctx.now) this.#cooldownEndsAt.delete(owner);
    for (const [owner, wanted] of this.#wanted) {
      if (this.#cooldownEndsAt.has(owner)) {
        this.#arm();
        continue;
      }
      const isStillWanted = catalogue.isWanted(wanted.head, ctx.now);
      const peer = isStillWanted ? this.#holder(owner, wanted.peer) : undefined;
      if (peer === undefined) {
        this.#wanted.delete(owner);
        continue;
      }
      byPeer.getOrInsert(peer, []).push(wanted);
    }
    for (const [peer, wanted] of byPeer) {
      const heads = wanted.flatMap(({ head }) => catalogue.head(head.owner) ?? []);
      this.#start(peer, heads, { purpose: 'wanted', wanted });
    }
  }

  /** Chooses whom to ask for the services of `owner`: `peer` if possible, else `owner` itself, else a random peer. */
  #holder(owner: string, peer: string | undefined): string | undefined {
    const { peers, ctx } = this.#state;
    if (peer !== undefined && peers.has(peer)) return peer;
    return peers.has(owner) ? owner : peers.sample(1, ctx.random)[0];
  }

  /**
   * Sends a request for catalogue data. Returns false and sends nothing if `peer` is gone, if a request to `peer` is
   * running, or if too many requests are running.
   */
  #start(peer: string, known: readonly OwnerHead[], running: Running): boolean {
    const state = this.#state;
    const { ctx } = state;
    const to = state.addressOf(peer);
    if (to === undefined || this.#running.has(peer) || this.#running.size >= pullsMax) {
      return false;
    }
    const heads = known.slice(0, catalogueBounds.messageOwnersMax);
    const isComplete = running.purpose === 'all';
    this.#running.set(peer, { ...running, at: ctx.now, heads });
    state.pulls += 1;
    ctx.outputs.push({
      kind: 'exchange',
      exchange: ctx.exchanges.open({ kind: 'catalogue-pull', name: peer }),
      to,
      request: {
        kind: 'user',
        payload: state.encode({ kind: 'catalogue-pull', isComplete, heads }),
      },
      expectsReply: true,
      timeoutMs: ctx.options.streamTimeoutMs,
    });
    return true;
  }

  /** Ends the request to `peer`. The request is not retried, because a later comparison finds any missing data. */
  #end(peer: string): Started | undefined {
    const running = this.#running.get(peer);
    this.#running.delete(peer);
    for (const wanted of running?.wanted ?? []) {
      const { owner } = wanted.head;
      if (this.#wanted.get(owner) === wanted) this.#wanted.delete(owner);
    }
    return running;
  }

  #read(message: StreamMessage): CatalogueDeltas | undefined {
    const { ctx } = this.#state;
    if (message.kind !== 'user') {
      ctx.drop('unknown-type');
      return undefined;
    }
    const decoded = ctx.codec.decodeSerf(message.payload);
    if (decoded.ok && decoded.value.kind === 'catalogue-deltas') return decoded.value;
    ctx.drop(decoded.ok ? 'unknown-type' : decoded.reason);
    return undefined;
  }
}
