/**
 * Pushes changes of the catalogue in packets: one round at once, then one per gossip interval, as
 * often as memberlist sends a broadcast, along a ring that leaves nobody out. Own changes come
 * first. A change that does not fit into a packet is only announced.
 *
 * When a fleet starts, the first states of its owners, the _bulk_, are far more than the budget carries. They get
 * only a part of it, so that changes overtake them; digests fetch the rest on streams.
 */

import type { EncodedPush, PendingPush } from '../../catalogue/pending-pushes.ts';
import { Ticker } from '../ticker.ts';
import { partBytes } from './state.ts';
import type { CatalogueState } from './state.ts';

/**
 * Maximum delay of the first push, which is random; changes that happen together are thus sent
 * together.
 */
const firstPushMsMax = 15;

/** First states of other owners that wait to be pushed; beyond this, the most-sent and oldest are dropped. */
const bulkMax = 64;

export class CataloguePush {
  readonly #state: CatalogueState;
  readonly #rounds = new Ticker({ kind: 'catalogue', task: 'push' });
  #isFirstPushArmed = false;
  /**
   * Whether the changes of other owners come first. Alternates while own changes fill most of a
   * packet.
   */
  #areOthersFirst = false;

  constructor(state: CatalogueState) {
    this.#state = state;
  }

  start(): void {
    this.#rounds.start(this.#state.ctx);
  }

  /** Starts to push the changes of an owner after version `from` (0: its complete state). */
  spread(owner: string, from: number): void {
    const state = this.#state;
    state.pendingPushes.add(owner, from);
    this.#rounds.arm(state.ctx);
    if (this.#isFirstPushArmed) return;
    this.#isFirstPushArmed = true;
    state.arm(state.ctx.random() * firstPushMsMax, 'first-push');
  }

  /** Called at each gossip interval while changes wait. */
  tick(): void {
    const state = this.#state;
    this.#rounds.fired();
    if (state.pendingPushes.size > bulkMax) {
      const bulk = state.pendingPushes.inOrder((push) => this.#isBulk(push));
      for (const { owner } of bulk.slice(bulkMax)) state.pendingPushes.drop(owner);
    }
    this.#round(() => true);
    if (state.pendingPushes.size > 0) this.#rounds.arm(state.ctx);
  }

  /** Called soon after a change: a round with only the changes that were never sent. */
  firstPush(): void {
    this.#isFirstPushArmed = false;
    const unsent = new Set(this.#state.pendingPushes.inOrder(({ transmits }) => transmits === 0));
    this.#round((push) => unsent.has(push));
  }

  #round(isDue: (push: PendingPush) => boolean): void {
    const state = this.#state;
    const { ctx, pendingPushes, peers } = state;
    if (pendingPushes.size === 0) return;
    // A peer that joins later pulls everything anyway.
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

  /** The encoded changes of an owner; only its head if they are too large for a packet. */
  #encoded(push: PendingPush): EncodedPush | undefined {
    const { catalogue, packetBytesMax, ctx } = this.#state;
    const head = catalogue.head(push.owner);
    if (head === undefined) return undefined;
    const { from } = push;
    const { epoch, version: to } = head;
    const before = push.encoded;
    if (before?.from === from && before.epoch === epoch && before.to === to) return before;
    if (from === to) return undefined;
    // `undefined` if services are left out here; then only the head is sent.
    const delta = catalogue.sendableSince(push.owner, { epoch, version: from });
    const frame = ctx.codec.catalogueFrameBytes('catalogue-deltas', 1);
    const isFitting =
      delta !== undefined && frame + ctx.codec.deltaBytes(delta) + partBytes <= packetBytesMax;
    const bytes = this.#state.encode(
      isFitting
        ? { kind: 'catalogue-deltas', deltas: [delta] }
        : { kind: 'catalogue-notice', isReply: true, heads: [head] },
    );
    push.encoded = { from, epoch, to, bytes };
    return push.encoded;
  }
}
