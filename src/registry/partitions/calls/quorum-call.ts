/** One write or read: asks the holders of a partition, again and again, until their replies make a quorum. */

import { randomUUID } from 'node:crypto';

import { FolkmootError } from '../../../model/error.ts';
import { backOffMs } from '../../../utils/back-off.ts';
import { errorMessage } from '../../../utils/error-message.ts';
import type { Clock } from '../../clock.ts';
import { majorityOf, nodeOf } from '../agreement/agreement.ts';
import type { AskHolder } from '../api.ts';
import type { Peer } from '../claims/peers.ts';
import { countNodes, isOlder, quorumAmong } from './quorum.ts';
import type { Reply } from './quorum.ts';
import { addresseeOf, askWith } from './tickets.ts';
import type { Ticket } from './tickets.ts';

export type Holder = Pick<Peer, 'node' | 'member' | 'key' | 'process' | 'holder'>;

/** What all calls of one service share. */
export interface CallContext {
  readonly service: string;
  readonly clock: Clock;
  /** By process, the open requests. */
  readonly openRequests: Map<string, number>;
  /** By process, the one call that may have several requests open there. */
  readonly repeaters: Map<string, object>;
}

export interface CallOptions<T> extends Pick<Ticket, 'kind' | 'partition'> {
  readonly ask: AskHolder<T>;
  readonly timeoutMs: number;
  /** So many nodes must reply, even if their receipts demand fewer. The number depends on whether disks agree on a group. */
  readonly holdersMin: { readonly withGroup: number; readonly withoutGroup: number };
  holders(): readonly Holder[];
  /** Called after the last request, if only the holders with the keys in `reached` have replied. */
  missedOne?(reached: readonly string[]): void;
}

interface ValueReply<T> extends Reply {
  readonly hasGroup: boolean;
  readonly value: T;
}

/** What a call knows of one holder. */
interface Contact<T> {
  readonly node: string;
  open: number;
  askedAt: number;
  reply?: ValueReply<T>;
  error?: unknown;
}

const retries = { firstMs: 100, maxMs: 500 };
/** A request that is open for so long is repeated, and then after twice the time. It may hang on a dead connection. */
const hangMs = 5_000;
/** How long the holders that were not needed may still take. An abort would cost a sound one its connection. */
const lateMs = 5_000;
/** A holder with so many open requests is asked only if the others are no quorum, or have been silent for `spareMs`. */
export const openRequestsMax = 1_000;
const spareMs = 1_000;

export class QuorumCall<T> {
  readonly #context: CallContext;
  readonly #options: CallOptions<T>;
  readonly #result = Promise.withResolvers<T[]>();
  readonly #requests = new AbortController();
  /** By the key of each instance that has been a holder during the call. */
  readonly #contacts = new Map<string, Contact<T>>();
  readonly #startedAt: number;
  /** The state is `late` when the result is there, and other holders have yet to reply. */
  #state: 'asking' | 'late' | 'ended' = 'asking';
  #open = 0;
  /** The latest reply of each holder. */
  #replies: readonly ValueReply<T>[] = [];
  #cancelTimer: (() => void) | undefined;

  constructor(context: CallContext, options: CallOptions<T>) {
    this.#context = context;
    this.#options = options;
    this.#startedAt = context.clock.now();
  }

  /** Resolves to the values of a quorum. */
  run(): Promise<T[]> {
    this.#attempt(1);
    return this.#result.promise;
  }

  /** Rejects the call, and aborts its requests. Does nothing once the call has its result. */
  readonly abort = (reason: unknown): void => {
    if (this.#state !== 'asking') return;
    this.#result.reject(reason);
    this.#end(reason);
  };

  #attempt(attempt: number): void {
    const { clock } = this.#context;
    const { timeoutMs, holdersMin } = this.#options;
    const ageMs = clock.now() - this.#startedAt;
    try {
      const holders = this.#options.holders();
      const asked = [...new Set(holders.map(({ member }) => nodeOf(member)))];
      if (attempt > 1 && ageMs >= timeoutMs) throw this.#timeoutError(holders, asked.length);
      const waitMs = Math.min(backOffMs(attempt, retries), timeoutMs - ageMs);
      this.#cancelTimer = clock.after(waitMs, () => {
        if (this.#state === 'asking') this.#attempt(attempt + 1);
        else this.#cancelTimer = clock.after(lateMs, () => this.#end());
      });
      if (asked.length < holdersMin.withGroup) return;
      const mayWaitForOthers = attempt === 1 || (this.#open > 0 && ageMs < spareMs);
      const spared = mayWaitForOthers ? this.#overloadedAmong(holders) : [];
      for (const holder of holders) {
        const unasked = { node: holder.node, open: 0, askedAt: 0 };
        const contact = this.#contacts.getOrInsert(holder.key, unasked);
        if (spared.includes(holder) || !this.#isDue(holder, contact, asked)) continue;
        void this.#ask(holder, contact, asked); // Never rejects.
      }
    } catch (error) {
      this.abort(error);
    }
  }

  /** The holders with too many open requests, as far as a quorum is possible without them. */
  #overloadedAmong(holders: readonly Holder[]): readonly Holder[] {
    const { openRequests } = this.#context;
    const openOf = ({ process }: Holder): number => openRequests.get(process) ?? 0;
    if (holders.every((holder) => openOf(holder) < openRequestsMax)) return [];
    const needed = Math.max(majorityOf(holders), this.#options.holdersMin.withoutGroup);
    const busiest = holders.toSorted((a, b) => openOf(a) - openOf(b)).slice(needed);
    return busiest.filter((holder) => openOf(holder) >= openRequestsMax);
  }

  #isDue(holder: Holder, contact: Contact<T>, asked: readonly string[]): boolean {
    const { open, reply, askedAt } = contact;
    if (this.#state !== 'asking') return false;
    if (open > 0) return this.#mayRepeat(holder, contact);
    if (reply === undefined) return true;
    // Only a move repeats what has succeeded, or the retries for one full disk would fill the others.
    if (reply.asked.join() !== asked.join() || this.#isOutdated(reply)) return true;
    // A move can hang for minutes, so the pauses grow with the age of the call.
    const hasPaused = this.#context.clock.now() - askedAt >= (askedAt - this.#startedAt) / 4;
    return reply.quorum > majorityOf(asked) && hasPaused;
  }

  /** The holder may only be overloaded. If all calls repeated their requests, it would never recover. */
  #mayRepeat({ process }: Holder, { open, askedAt }: Contact<T>): boolean {
    const { clock, repeaters } = this.#context;
    const hangs = clock.now() - askedAt >= hangMs * 2 ** (open - 1);
    return hangs && (repeaters.get(process) ?? this) === this;
  }

  async #ask(to: Holder, contact: Contact<T>, asked: readonly string[]): Promise<void> {
    const { service, clock, repeaters } = this.#context;
    const { kind, partition, ask } = this.#options;
    const ticket = { kind, partition, to: addresseeOf(service, to.key), asked, id: randomUUID() };
    const context = { signal: this.#requests.signal, abort: this.abort };
    const isRepeat = contact.open > 0;
    if (isRepeat) repeaters.set(to.process, this);
    contact.askedAt = clock.now();
    this.#countOpen(to, contact, 1);
    try {
      const { receipt, value } = await askWith(ask, to.holder, ticket, context);
      const { quorum, group } = receipt;
      const storedIn = kind === 'write' ? group : undefined;
      const others = this.#replies.filter((reply) => reply !== contact.reply);
      const node = nodeOf(to.member);
      contact.reply = { node, asked, quorum, storedIn, hasGroup: Boolean(group), value };
      contact.error = undefined;
      this.#replies = [...others, contact.reply];
    } catch (error) {
      contact.error = error;
    }
    this.#countOpen(to, contact, -1);
    if (isRepeat) this.#endRepeats(to.process);
    if (this.#state === 'asking') this.#resolveIfQuorum();
    if (this.#state === 'late' && this.#open === 0) this.#end();
  }

  #endRepeats(process: string): void {
    const { repeaters } = this.#context;
    if (repeaters.get(process) === this) repeaters.delete(process);
  }

  #countOpen({ process }: Holder, contact: Contact<T>, change: number): void {
    const { openRequests } = this.#context;
    this.#open += change;
    contact.open += change;
    const open = (openRequests.get(process) ?? 0) + change;
    if (open === 0) openRequests.delete(process);
    else openRequests.set(process, open);
  }

  #resolveIfQuorum(): void {
    const { holdersMin } = this.#options;
    const quorum = quorumAmong(this.#replies);
    const hasGroup = quorum.every((reply) => reply.hasGroup);
    if (countNodes(quorum) < (hasGroup ? holdersMin.withGroup : holdersMin.withoutGroup)) return;
    this.#state = 'late';
    this.#result.resolve(quorum.map(({ value }) => value));
  }

  #end(reason?: unknown): void {
    this.#state = 'ended';
    this.#cancelTimer?.();
    if (this.#open > 0) this.#requests.abort(reason);
    for (const process of this.#context.repeaters.keys()) this.#endRepeats(process);
    const reached = [...this.#contacts]
      .filter(([, { reply }]) => reply !== undefined && !this.#isOutdated(reply))
      .map(([key]) => key);
    if (reached.length < this.#contacts.size) this.#options.missedOne?.(reached);
  }

  #isOutdated(reply: Reply): boolean {
    return this.#replies.some((other) => isOlder(reply, other));
  }

  #timeoutError(holders: readonly Holder[], nodes: number): Error {
    const { kind, partition, timeoutMs, holdersMin } = this.#options;
    const contacts = holders.flatMap(({ key }) => this.#contacts.get(key) ?? []);
    const reasons = contacts.map(({ node, open, reply, error }) => {
      if (error !== undefined && open === 0) return `${node} has failed (${errorMessage(error)})`;
      if (reply === undefined) return `${node} has not answered`;
      return `${node} has answered, and needs a quorum of ${reply.quorum}`;
    });
    if (nodes === 0) reasons.unshift('it has no holder');
    else if (nodes < holdersMin.withoutGroup)
      reasons.unshift(`holdersMin is ${holdersMin.withoutGroup}, but it is held by ${nodes}`);
    const message = `A ${kind} of partition ${partition} of ${this.#context.service} has found no quorum in ${timeoutMs} ms: ${reasons.join('; ')}.`;
    const cause = contacts.find(({ error }) => error !== undefined)?.error;
    return new FolkmootError('ERR_TIMEOUT', message, { timeoutMs }, { cause });
  }
}
