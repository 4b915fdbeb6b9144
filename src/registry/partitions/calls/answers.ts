/** Answers the tickets of other instances with receipts, and keeps that in order with `acquire`, `sync` and `release`. */

import { randomUUID } from 'node:crypto';

import { FolkmootError } from '../../../model/error.ts';
import { nameKey } from '../../../model/services/service.ts';
import { abortable } from '../../../node/abort.ts';
import { optionError } from '../../../options/option-error.ts';
import type { ServiceInstance } from '../../api.ts';
import type { AskHolder, Partitions } from '../api.ts';
import type { OwnContext } from '../local/own-context.ts';
import type { OwnDisk } from '../local/own-disk.ts';

export interface Ticket {
  /** `catch-up` repeats a write only to ask for a `sync`. `move` comes from `acquire` or `sync`. */
  readonly kind: 'write' | 'read' | 'catch-up' | 'move';
  /** The same for all attempts of one call, and for no other call. */
  readonly id: string;
  readonly service: string;
  readonly partition: number;
  /** The node that may answer. If another one has got its address, one copy must not count twice. */
  readonly to: string;
  readonly asked: readonly string[];
}

/** `epoch` rises with each group of the partition in `cluster`. It is 0 unless the receipt is for a write. */
export type Receipt = Readonly<{ quorum: number; cluster?: string | undefined; epoch: number }>;

const pack = (fields: Ticket | (Receipt & Pick<Ticket, 'id' | 'to'>)): string =>
  Buffer.from(JSON.stringify(fields)).toString('base64url');

function unpack<T extends object>(name: string, text: unknown, key: keyof T): T {
  try {
    const json = typeof text === 'string' ? String(Buffer.from(text, 'base64url')) : '';
    const fields = JSON.parse(json) as T;
    if (key in fields) return fields;
  } catch {}
  throw optionError(name, text, `Pass the ${name} on as it is.`);
}

/** Rejects unless the holder has run `answer` to its end. */
export async function askWith<T>(
  ask: AskHolder<T>,
  holder: ServiceInstance,
  ticket: Ticket,
  signal: AbortSignal,
) {
  const { receipt, value } = await ask(holder, { ticket: pack(ticket), signal });
  const { id, to, ...fields } = unpack<Receipt & Ticket>('receipt', receipt, 'quorum');
  if (id === ticket.id && to === ticket.to) return { ...fields, value: value as T };
  throw optionError('receipt', receipt, 'It is the answer to another ticket.');
}

type Context = Partial<Record<'from' | 'to', readonly ServiceInstance[]>> & { signal: AbortSignal };
type Call = (partition: number, context: Context) => unknown;

export class Answers {
  readonly #options: OwnContext & { readonly disk: OwnDisk };
  readonly #running = new Map<number, Set<Promise<unknown>>>();
  /** By partition, how often `acquire` or `release` has begun. */
  readonly #replaced = new Map<number, number>();
  /** The partitions that have had a write since an instance has last gone. */
  readonly #written = new Set<number>();
  #listed = new Set<string>();
  #node: string | undefined;

  constructor(options: OwnContext, disk: OwnDisk) {
    this.#options = { ...options, disk };
  }

  /** Returns the partitions to sync. A server that dies during a write may have reached only some holders. */
  review(node: string): readonly number[] {
    const listed = new Set(this.#options.view.holders.peers.values().map(({ process }) => process));
    const due = this.#listed.isSubsetOf(listed) ? [] : [...this.#written];
    [this.#node, this.#listed] = [node, listed];
    return due.filter((partition) => this.#written.delete(partition));
  }

  async answer<T>(partitions: Partitions, ticket: unknown, work: (partition: number) => T) {
    const { disk, noteFile } = this.#options;
    const { kind, id, service, partition, to, asked } = unpack<Ticket>('ticket', ticket, 'asked');
    const notHere = (): Error =>
      new FolkmootError('ERR_STATE', `Partition ${partition} is not here.`, { state: 'not-held' });
    const isMeant = to === this.#node && nameKey(service) === nameKey(partitions.service);
    if (!partitions.holds(partition) || !isMeant) throw notHere();
    const holders = partitions.holdersOfPartition(partition);
    const isForAll = holders.every(({ node }) => asked.includes(node));
    if (kind === 'catch-up' || (kind === 'write' && !isForAll)) partitions.requestSync(partition);
    if (kind === 'catch-up') return { receipt: pack({ id, to, quorum: 1, epoch: 0 }) };
    if (kind === 'write') this.#written.add(partition);
    // A read needs the quorum from before it, and a write that from after it.
    const before = partitions.quorumOf(partition, asked);
    const running = this.#running.getOrInsertComputed(partition, () => new Set());
    const result = Promise.resolve(noteFile?.lent).then(() => work(partition));
    // Nothing waits for a read. It fails if its copy has been replaced.
    const replaced = this.#replaced.get(partition);
    if (kind !== 'read') running.add(result);
    const value = await result.finally(() => running.delete(result));
    if (this.#replaced.get(partition) !== replaced) throw notHere();
    // Without groups, a holder that is cut off takes itself for the only one.
    const fewest = disk.followsGroups ? 1 : Math.min(2, this.#options.view.assignment.copies);
    const quorum = Math.max(fewest, before, partitions.quorumOf(partition, asked));
    const row = kind === 'write' ? disk.groups?.store.rowOf(partition) : undefined;
    const epoch = row ? row.era * 2 ** 32 + row.epoch : 0;
    return { receipt: pack({ id, to, quorum, cluster: disk.writer.saved?.cluster, epoch }), value };
  }

  /** Calls the program when the running answers have ended. So a `sync` has their writes, and no copy is replaced under them. */
  async call(name: 'acquire' | 'sync' | 'release', partition: number, context: Context) {
    const { from, to = [], signal } = context;
    const running = this.#running.get(partition);
    if (running?.size) await abortable(Promise.allSettled(running), signal);
    if (name !== 'sync') this.#replaced.set(partition, (this.#replaced.get(partition) ?? 0) + 1);
    const results: Promise<unknown>[] = [];
    const askEach = (ask: AskHolder<unknown>): unknown => {
      const askOne = async (holder: ServiceInstance): Promise<unknown> => {
        const [kind, { service }] = [from ? 'read' : 'move', this.#options] as const;
        const [id, node] = [randomUUID(), holder.node];
        const ticket = { kind, id, service, partition, to: node, asked: [node] };
        return (await askWith(ask, holder, ticket, signal)).value;
      };
      results.push(from ? Array.fromAsync(from, askOne) : Promise.all(to.map(askOne)));
      return results.at(-1);
    };
    const given = name === 'release' ? context : { ...context, askEach };
    await (this.#options.calls as Record<typeof name, Call>)[name](partition, given);
    await Promise.all(results);
  }
}
