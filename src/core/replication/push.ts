/**
 * Sends catalogue changes in UDP packets. A change is sent at once, and is then repeated at each gossip interval. It is
 * sent as many times as a memberlist broadcast, on a route that reaches every node. This node's own changes have
 * priority. If a change does not fit into a packet, only its version number is sent.
 *
 * When a cluster starts, the members' initial service lists (the _bulk_) far exceed the bandwidth budget. The bulk may
 * use only part of the budget, so later changes are not delayed. Nodes fetch any missing lists over TCP.
 */

import type { EncodedPush, PendingPush } from '../../catalogue/pending-pushes.ts';
import type { OwnerDelta, OwnerHead } from '../../model/messages/catalogue-message.ts';
import { Ticker } from '../ticker.ts';
import { partBytes } from './state.ts';
import type { CatalogueState } from './state.ts';

/** Maximum delay before the first transmission of a change. The delay lets several changes share a packet. */
const firstPushMsMax = 15;

/**
 * Maximum number of queued pushes that carry the initial service list of another member. Above this limit, the pushes
 * that were sent most often are dropped. In a tie, the older push is dropped.
 */
const bulkMax = 64;

export class CataloguePush {
  readonly #state: CatalogueState;
  readonly #rounds = new Ticker({ kind: 'catalogue', task: 'push' });
  #isFirstPushArmed = false;
  #firstPushAt = -Infinity;
  /**
   * Whether the changes of other members come first in the packet. The value alternates while this node's own changes
   * need more than half a packet.
   */
  #areOthersFirst = false;

  constructor(state: CatalogueState) {
    this.#state = state;
  }

  start(): void {
    this.#rounds.start(this.#state.ctx);
  }

  /** Queues the service changes that the member `owner` has made since version `from`. Version 0 means all changes. */
  spread(owner: string, from: number): void {
    const state = this.#state;
    state.pendingPushes.add(owner, from);
    this.#rounds.arm(state.ctx);
    if (this.#isFirstPushArmed) return;
    this.#isFirstPushArmed = true;
    const { ctx } = state;
    // A change waits only if this node has just sent another. But a member's first services must not overtake the
    // news of its join.
    const delayMs =
      from > 0
        ? Math.max(0, this.#firstPushAt + firstPushMsMax - ctx.now)
        : ctx.random() * firstPushMsMax;
    state.arm(delayMs, 'first-push');
  }

  /** Sends one round of the queued catalogue changes. Called at each gossip interval while the queue is not empty. */
  tick(): void {
    const state = this.#state;
    this.#rounds.fired(state.ctx);
    if (state.pendingPushes.size > bulkMax) {
      const bulk = state.pendingPushes.inOrder((push) => this.#isBulk(push));
      for (const { owner } of bulk.slice(bulkMax)) state.pendingPushes.drop(owner);
    }
    this.#round(() => true);
    if (state.pendingPushes.size > 0) this.#rounds.arm(state.ctx);
  }

  /** Sends the catalogue changes that have not been sent yet. Called shortly after a change. */
  firstPush(): void {
    this.#isFirstPushArmed = false;
    this.#firstPushAt = this.#state.ctx.now;
    const unsent = new Set(this.#state.pendingPushes.inOrder(({ transmits }) => transmits === 0));
    this.#round((push) => unsent.has(push));
  }

  #round(isDue: (push: PendingPush) => boolean): void {
    const state = this.#state;
    const { ctx, pendingPushes, peers } = state;
    if (pendingPushes.size === 0) return;
    // Without peers, the queued changes are dropped. A peer that joins later fetches the whole catalogue anyway.
    if (peers.size === 0) return pendingPushes.clear();
    const { gossipNodes: degree } = ctx.options;
    for (const anybody of peers.sample(degree, ctx.random)) {
      if (!state.hasBudget) return;
      const { hasBudgetForBulk } = state;
      const due = pendingPushes.inOrder(
        (push) => isDue(push) && (hasBudgetForBulk || !this.#isBulk(push)),
      );
      const [latest] = due;
      if (latest === undefined) return;
      const step = latest.transmits + 1;
      const to = state.addressOf(peers.next({ step, degree, now: ctx.now }) ?? anybody);
      if (to === undefined) continue;
      const taken = this.#fill(due);
      if (taken.length === 0) return;
      state.send(
        to,
        taken.map(({ bytes }) => bytes),
      );
    }
  }

  #isBulk({ isFirstState, owner }: PendingPush): boolean {
    return isFirstState && !this.#state.ctx.isSelf(owner);
  }

  /** Chooses the changes for one packet and counts them as sent. */
  #fill(due: readonly PendingPush[]): EncodedPush[] {
    const state = this.#state;
    const { pendingPushes, transmitsMax } = state;
    const taken: EncodedPush[] = [];
    let free = state.packetBytesMax;
    for (const push of this.#ownFirst(due)) {
      if (free < partBytes) break;
      const encoded = this.#encoded(push);
      if (encoded === undefined) pendingPushes.drop(push.owner);
      else if (encoded.bytes.length + partBytes <= free) {
        free -= encoded.bytes.length + partBytes;
        taken.push(encoded);
        pendingPushes.sent(push.owner, transmitsMax);
      }
    }
    return taken;
  }

  #ownFirst(due: readonly PendingPush[]): readonly PendingPush[] {
    const state = this.#state;
    const { name } = state.ctx.options;
    const own = due.find(({ owner }) => owner === name);
    if (own === undefined || due.length === 1) return due;
    const others = due.filter((push) => push !== own);
    const bytes = this.#encoded(own)?.bytes.length ?? 0;
    if (2 * (bytes + partBytes) <= state.packetBytesMax) return [own, ...others];
    this.#areOthersFirst = !this.#areOthersFirst;
    return this.#areOthersFirst ? [...others, own] : [own, ...others];
  }

  /**
   * Encodes a member's service changes. If they are too large for a packet, encodes only the latest, because most peers
   * have the others already. If that is too large too, encodes only its version.
   */
  #encoded(push: PendingPush): EncodedPush | undefined {
    const { catalogue } = this.#state;
    const head = catalogue.head(push.owner);
    if (head === undefined) return undefined;
    const { from } = push;
    const { epoch, version: to } = head;
    const before = push.encoded;
    if (before?.from === from && before.epoch === epoch && before.to === to) return before;
    if (from === to) return undefined;
    const delta = this.#fitting(head, from) ?? this.#fitting(head, push.latestFrom);
    const bytes = this.#state.encode(
      delta !== undefined
        ? { kind: 'catalogue-deltas', deltas: [delta] }
        : { kind: 'catalogue-notice', isReply: true, heads: [head] },
    );
    push.encoded = { from, epoch, to, bytes };
    return push.encoded;
  }

  /** Returns the changes after version `from`, if this node holds all of them and they fit into a packet. */
  #fitting({ owner, epoch }: OwnerHead, from: number): OwnerDelta | undefined {
    const { catalogue, packetBytesMax, ctx } = this.#state;
    const delta = catalogue.sendableSince(owner, { epoch, version: from });
    if (delta === undefined) return undefined;
    const frame = ctx.codec.catalogueFrameBytes('catalogue-deltas', 1);
    return frame + ctx.codec.deltaBytes(delta) + partBytes <= packetBytesMax ? delta : undefined;
  }
}
