/** Answers the tickets of other instances with receipts, and keeps that in order with `acquire`, `sync` and `release`. */

import { FolkmootError } from '../../../model/error.ts';
import { abortable } from '../../../node/abort.ts';
import type { ServiceInstance } from '../../api.ts';
import { nodeOf } from '../agreement/agreement.ts';
import type { Answer, PartitionOrigin, Partitions } from '../api.ts';
import type { Peer } from '../claims/peers.ts';
import type { OwnContext } from '../local/own-context.ts';
import type { Replication } from '../local/replication.ts';
import { withAskEach } from './ask-each.ts';
import { addresseeOf, encodeReceipt, parseTicket } from './tickets.ts';
import type { Ticket } from './tickets.ts';

/** While a disk hangs, its writes pile up here, although their senders have given up. */
export const storingMax = 16_384;

export class Answers {
  readonly #options: OwnContext;
  readonly #replication: Replication;
  /** By partition, the running answers that store data. */
  readonly #storing = new Map<number, Set<Promise<unknown>>>();
  #storingCount = 0;
  /** By partition, how often `acquire` or `release` has begun to replace the copy. */
  readonly #replacements = new Map<number, number>();
  /** The partitions that have had a write since an instance has last gone. */
  readonly #written = new Set<number>();
  #listedProcesses = new Set<string>();
  /** How tickets name this instance, as of the latest review. */
  #addressee: string | undefined;

  constructor(options: OwnContext, replication: Replication) {
    this.#options = options;
    this.#replication = replication;
  }

  /** Returns the partitions to sync. A server that dies during a write may have reached only some holders. */
  review(ownKey: string): readonly number[] {
    const listed = new Set(this.#options.view.holders.peers.values().map(({ process }) => process));
    const hasOneGone = !this.#listedProcesses.isSubsetOf(listed);
    this.#addressee = addresseeOf(this.#options.service, ownKey);
    this.#listedProcesses = listed;
    if (!hasOneGone) return [];
    const due = [...this.#written];
    this.#written.clear();
    return due;
  }

  async answer<T>(
    partitions: Partitions,
    text: unknown,
    work: (partition: number) => T,
  ): Promise<Answer<Awaited<T>>> {
    const ticket = parseTicket(text);
    const { kind, id, partition, asked } = ticket;
    if (ticket.to !== this.#addressee || !partitions.holds(partition))
      throw this.#notHeldError(partition);
    if (needsSync(ticket, this.#options.view.holders.peersOf(partition)))
      partitions.requestSync(partition);
    if (kind === 'write') this.#written.add(partition);

    // A read needs the quorum from before its work, and a write that from after it.
    const quorumBefore = kind === 'read' ? this.#replication.quorumOf(partition, asked) : 0;
    const replacements = this.#replacements.get(partition);
    const value = await (kind === 'read' ? work(partition) : this.#store(partition, work));
    // Nothing waits for a read, or one that hangs would stop all repairs. So its copy may have been replaced under it.
    if (this.#replacements.get(partition) !== replacements) throw this.#notHeldError(partition);
    const quorumAfter = this.#replication.quorumOf(partition, asked);
    const quorum = kind === 'catch-up' ? 1 : Math.max(quorumBefore, quorumAfter);
    const group = this.#replication.versionOf(partition);
    const hasValue = kind === 'read' && value !== undefined;
    return { receipt: encodeReceipt({ id, quorum, hasValue, group }), value };
  }

  async acquire(
    partition: number,
    context: { from: readonly ServiceInstance[]; origin: PartitionOrigin; signal: AbortSignal },
  ): Promise<void> {
    const { from: holders, signal } = context;
    await this.#beginReplacing(partition, signal);
    await withAskEach(this.#options, { call: 'acquire', partition, holders, signal }, (askEach) =>
      this.#options.calls.acquire(partition, { ...context, askEach }),
    );
  }

  /** Waits for the running writes, so that the program sends them too. */
  async sync(
    partition: number,
    context: { to: readonly ServiceInstance[]; signal: AbortSignal },
  ): Promise<void> {
    const { calls } = this.#options;
    const { to: holders, signal } = context;
    await this.#untilStored(partition, signal);
    await withAskEach(
      this.#options,
      { call: 'sync', partition, holders, signal },
      (askEach) => calls.sync && calls.sync(partition, { ...context, askEach }),
    );
  }

  async release(partition: number, signal: AbortSignal): Promise<void> {
    await this.#beginReplacing(partition, signal);
    await this.#options.calls.release(partition, { signal });
  }

  async #store<T>(partition: number, work: (partition: number) => T): Promise<Awaited<T>> {
    const { service, noteFile } = this.#options;
    if (this.#storingCount >= storingMax) {
      const message = `This holder is storing ${storingMax} writes of ${service} already.`;
      throw new FolkmootError('ERR_OVERLOAD', message, { limit: 'storingMax' });
    }
    const storing = this.#storing.getOrInsertComputed(partition, () => new Set());
    const stored = Promise.resolve(noteFile?.reserved).then(() => work(partition));
    storing.add(stored);
    this.#storingCount += 1;
    try {
      return await stored;
    } finally {
      storing.delete(stored);
      this.#storingCount -= 1;
    }
  }

  async #untilStored(partition: number, signal: AbortSignal): Promise<void> {
    const storing = this.#storing.get(partition);
    if (storing?.size) await abortable(Promise.allSettled(storing), signal);
  }

  async #beginReplacing(partition: number, signal: AbortSignal): Promise<void> {
    await this.#untilStored(partition, signal);
    this.#replacements.set(partition, (this.#replacements.get(partition) ?? 0) + 1);
  }

  #notHeldError(partition: number): Error {
    const message = `This instance is not the holder of partition ${partition} of ${this.#options.service} that the sender means.`;
    return new FolkmootError('ERR_STATE', message, { state: 'not-held' });
  }
}

/** Whether a holder lacks a write: the sender says so, or does not know all holders. */
function needsSync({ kind, asked }: Ticket, holders: readonly Peer[]): boolean {
  if (kind !== 'write') return kind === 'catch-up';
  return holders.some(({ member, isUsable }) => isUsable && !asked.includes(nodeOf(member)));
}
