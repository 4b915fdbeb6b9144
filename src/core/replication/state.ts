/** The state that the catalogue's components share: data, peers, pending pushes, bandwidth budget and counters. */

import { Catalogue } from '../../catalogue/catalogue.ts';
import { PendingPushes } from '../../catalogue/pending-pushes.ts';
import type { CatalogueStart } from '../../catalogue/settings.ts';
import { TokenBucket } from '../../utils/token-bucket.ts';
import type { Address } from '../../model/addresses/address.ts';
import type { CatalogueMessage } from '../../model/messages/catalogue-message.ts';
import { CataloguePeers } from './peers.ts';
import type { CatalogueScope } from '../scopes.ts';
import { compoundPartBytes } from '../bounds.ts';
import { packetBudget, sendParts } from '../gossip/gossip.ts';
import { retransmitLimit } from '../scaling.ts';
import type { CatalogueTask } from '../timer.ts';

/** Overhead of each message in a packet: memberlist's type byte plus the length field in the compound message. */
export const partBytes = compoundPartBytes + 1;

export class CatalogueState {
  readonly ctx: CatalogueScope;
  readonly catalogue: Catalogue;
  readonly peers: CataloguePeers;
  readonly pendingPushes = new PendingPushes();
  readonly budget: TokenBucket;
  packetsSent = 0;
  packetBytesSent = 0;
  pulls = 0;
  digests = 0;
  epochRaises = 0;
  gaps = 0;

  constructor(ctx: CatalogueScope, start: CatalogueStart) {
    this.ctx = ctx;
    this.catalogue = new Catalogue(ctx.options.name, start);
    this.peers = new CataloguePeers(ctx.options.name);
    const { bytesPerSecondMax, burstBytesMax } = start.limits;
    const budget = { perSecond: bytesPerSecondMax, burst: burstBytesMax };
    this.budget = new TokenBucket(budget, ctx.now);
  }

  /** How many times this node sends each change. */
  get transmitsMax(): number {
    return retransmitLimit(this.ctx.options.retransmitMult, this.peers.size + 1);
  }

  /** The bytes available for the messages of one packet. Each message costs {@link partBytes} extra. */
  get packetBytesMax(): number {
    return packetBudget(this.ctx);
  }

  /** Whether the bandwidth budget allows catalogue changes to be sent now. */
  get hasBudget(): boolean {
    return this.budget.available(this.ctx.now) > 0;
  }

  /**
   * Whether there is enough bandwidth budget to forward the full service lists of other members. These lists can use
   * only half of `burstBytesMax`. The other half is reserved for later changes.
   */
  get hasBudgetForBulk(): boolean {
    return this.budget.available(this.ctx.now) > this.catalogue.limits.burstBytesMax / 2;
  }

  arm(delayMs: number, task: CatalogueTask, put?: number): void {
    this.ctx.arm(
      delayMs,
      put === undefined ? { kind: 'catalogue', task } : { kind: 'catalogue', task, put },
    );
  }

  /** Notifies the driver that the services of `owner` have changed. */
  changed(owner: string): void {
    this.ctx.outputs.push({ kind: 'catalogue-changed', owner });
  }

  encode(message: CatalogueMessage): Uint8Array {
    return this.ctx.codec.encodeSerf(message);
  }

  /** Sends encoded messages as one packet. */
  send(to: Address, messages: readonly Uint8Array[]): void {
    const parts = messages.map(this.ctx.codec.userMessage);
    sendParts(this.ctx, to, parts, false);
    const bytes = parts.reduce((sum, part) => sum + part.length + compoundPartBytes, 0);
    this.packetsSent += 1;
    this.packetBytesSent += bytes;
    this.budget.spend(bytes, this.ctx.now);
  }

  /** The address of a peer; `undefined` if the member is not a peer now. */
  addressOf(peer: string): Address | undefined {
    const member = this.peers.has(peer) ? this.ctx.members.get(peer) : undefined;
    return member === undefined ? undefined : { ip: member.ip, port: member.port };
  }
}
