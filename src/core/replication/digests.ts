/**
 * Compares the service catalogue with random peers, to find changes that this node has missed. The peers first exchange
 * digests, then the version numbers that differ, and then the missing data. The cost of a digest does not depend on the
 * number of changes.
 */

import type { Address } from '../../model/addresses/address.ts';
import type {
  CatalogueDigest,
  CatalogueNotice,
  OwnerDelta,
  OwnerHead,
} from '../../model/messages/catalogue-message.ts';
import { randomInteger } from '../../utils/random.ts';
import { isAhead } from '../../catalogue/order.ts';
import type { CataloguePulls } from './pulls.ts';
import { partBytes } from './state.ts';
import type { CatalogueState } from './state.ts';

/** Number of gossip intervals between two digests. The LAN profile sends one digest per second. */
const digestEveryGossips = 5;

/** Maximum number of packets in the answer to one message. A larger answer is sent over TCP. */
const answerPacketsMax = 4;

/** Approximate number of nodes that compare catalogues with a member after that member has rejoined. */
const comparersWanted = 3;
/** Maximum random delay before this node compares catalogues with a member that has rejoined. */
const comparisonDelayMsMax = 300;
/** Maximum number of rejoined members that are queued for an early catalogue comparison. */
const returnedMax = 64;

export class CatalogueDigests {
  readonly #state: CatalogueState;
  readonly #pulls: CataloguePulls;
  readonly #returned = new Set<string>();
  #isComparisonArmed = false;

  constructor(state: CatalogueState, pulls: CataloguePulls) {
    this.#state = state;
    this.#pulls = pulls;
  }

  get #intervalMs(): number {
    return this.#state.ctx.options.gossipIntervalMs * digestEveryGossips;
  }

  start(): void {
    this.#state.arm(this.#state.ctx.random() * this.#intervalMs, 'digest');
  }

  tick(): void {
    const state = this.#state;
    state.arm(this.#intervalMs, 'digest');
    const [peer] = state.peers.sample(1, state.ctx.random);
    if (peer !== undefined) this.#compareWith(peer);
  }

  /**
   * Schedules a catalogue comparison with a member that has rejoined. Both nodes then get the changes that they have
   * missed, without waiting for the next periodic comparison.
   */
  memberReturned(name: string): void {
    if (this.#returned.size >= returnedMax) return;
    this.#returned.add(name);
    if (this.#isComparisonArmed) return;
    this.#isComparisonArmed = true;
    this.#state.arm(this.#state.ctx.random() * comparisonDelayMsMax, 'early-digest');
  }

  compareWithReturned(): void {
    this.#isComparisonArmed = false;
    const { peers, ctx } = this.#state;
    const back = [...this.#returned].filter((name) => peers.has(name));
    this.#returned.clear();
    const peer = back[randomInteger(ctx.random, Math.max(1, back.length))];
    // Every node runs this code, but only about `comparersWanted` nodes should contact each rejoined member. So a
    // random number decides whether this node compares catalogues with that member.
    if (peer === undefined || ctx.random() * peers.size > comparersWanted * back.length) return;
    this.#compareWith(peer);
  }

  /**
   * Handles another node's digest. A digest divides the members into buckets and has one hash per bucket. This node
   * replies with the catalogue versions of all members in the buckets that differ.
   */
  received({ hashes, current }: CatalogueDigest, from: Address): void {
    const { peers, ctx } = this.#state;
    const heads = this.#state.catalogue.headsThatDiffer(hashes, current);
    if (heads.length === 0) return;
    const packets = this.#noticePackets(heads, false);
    const peer = peers.at(from);
    // An unknown sender gets at most one packet, because the source address might be forged.
    const packetsMax = peer === undefined ? 1 : answerPacketsMax;
    if (packets.length <= packetsMax) return this.#send(from, packets);
    if (peer !== undefined) return this.#pulls.compare(peer, heads);
    return this.#send(from, [packets[randomInteger(ctx.random, packets.length)] as Uint8Array]);
  }

  /** Handles another node's list of catalogue versions. The two nodes then exchange the changes that they lack. */
  noticed({ heads, isReply }: CatalogueNotice, from: Address): void {
    const { catalogue, peers } = this.#state;
    const peer = peers.at(from);
    const owed: OwnerDelta[] = [];
    const announced: OwnerHead[] = [];
    for (const remote of heads) {
      const local = catalogue.head(remote.owner);
      if (local === undefined) continue;
      if (isAhead(remote, local)) this.#pulls.want(remote, peer);
      else if (!isReply && isAhead(local, remote) && local.version > 0) {
        const delta = catalogue.sendableSince(remote.owner, remote);
        if (delta === undefined) announced.push(local);
        else owed.push(delta);
      }
    }
    if (owed.length + announced.length === 0) return;
    this.#answer(from, { owed, announced }, peer === undefined ? 1 : answerPacketsMax);
  }

  #compareWith(peer: string): void {
    const state = this.#state;
    const to = state.addressOf(peer);
    if (to === undefined) return;
    state.digests += 1;
    const hashes = state.catalogue.digestBytes();
    const current = state.catalogue.currentDigestBytes();
    state.send(to, [
      state.encode({ kind: 'catalogue-digest', hashes, ...(current && { current }) }),
    ]);
  }

  /**
   * Sends the changes that the other node lacks, in up to `packetsMax` packets. If a change does not fit, sends only
   * its version number, so that the other node can fetch the change.
   */
  #answer(
    to: Address,
    { owed, announced }: { readonly owed: readonly OwnerDelta[]; readonly announced: OwnerHead[] },
    packetsMax: number,
  ): void {
    const state = this.#state;
    const { ctx, packetBytesMax } = state;
    const packets: Uint8Array[][] = [];
    let free = 0;
    for (const delta of owed) {
      const bytes =
        ctx.codec.catalogueFrameBytes('catalogue-deltas', 1) +
        ctx.codec.deltaBytes(delta) +
        partBytes;
      const isLast = packets.length >= packetsMax - 1;
      if (bytes > packetBytesMax || (bytes > free && isLast) || !state.hasBudget) {
        announced.push({ owner: delta.owner, epoch: delta.epoch, version: delta.to });
        continue;
      }
      if (bytes > free) {
        packets.push([]);
        free = packetBytesMax;
      }
      free -= bytes;
      packets.at(-1)?.push(state.encode({ kind: 'catalogue-deltas', deltas: [delta] }));
    }
    for (const messages of packets) state.send(to, messages);
    const packetsLeft = packetsMax - packets.length;
    this.#send(to, this.#noticePackets(announced, true).slice(0, packetsLeft));
  }

  /** Splits a list of catalogue versions (one per member) into messages that each fit into one packet. */
  #noticePackets(heads: readonly OwnerHead[], isReply: boolean): Uint8Array[] {
    const state = this.#state;
    const { codec } = state.ctx;
    const packets: Uint8Array[] = [];
    const encode = (some: OwnerHead[]): void => {
      packets.push(state.encode({ kind: 'catalogue-notice', isReply, heads: some }));
    };
    const frame = codec.catalogueFrameBytes('catalogue-notice', heads.length) + partBytes;
    let free = state.packetBytesMax - frame;
    let some: OwnerHead[] = [];
    for (const head of heads) {
      const bytes = codec.headBytes(head);
      if (bytes > free && some.length > 0) {
        encode(some);
        some = [];
        free = state.packetBytesMax - frame;
      }
      some.push(head);
      free -= bytes;
    }
    if (some.length > 0) encode(some);
    return packets;
  }

  #send(to: Address, messages: readonly Uint8Array[]): void {
    for (const message of messages) this.#state.send(to, [message]);
  }
}
