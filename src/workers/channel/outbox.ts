/**
 * Collects an engine's outputs into batches for the main thread (see {@link Batch}).
 *
 * Memory use is bounded even if the main thread is blocked. If a batch fills up and cannot be sent, the outbox drops
 * the member changes in that batch. Later, the outbox sends a checkpoint instead.
 */

import type { CatalogueView } from '../../catalogue/view.ts';
import type { Checkpoint, Clocks } from '../../core/options.ts';
import type { CommandResult, Note } from '../../core/output.ts';
import type { OwnerDelta } from '../../model/messages/catalogue-message.ts';
import type { Fact } from '../../model/members/fact.ts';
import {
  batchesUntakenMax,
  factsPerBatchMax,
  factsUntakenPerMember,
  messagesPerBatchMax,
} from './port-protocol.ts';
import type { CommandResponse, EngineMessage, PositionedMessage, Batch } from './port-protocol.ts';
import type { Receipts } from './receipts.ts';
import { RegistryOutbox } from './registry-outbox.ts';

/** Maximum number of log entries in one batch. Further entries are dropped, and a warning says how many. */
export const notesPerBatchMax = 64;

/**
 * A soft limit on unacknowledged batches. Once this limit is reached, the outbox sends only full batches.
 * Without this rule, nearly empty batches would quickly use up the limit `batchesUntakenMax`.
 */
const batchesUntakenEager = 2;

export interface OutboxOptions {
  post(batch: Batch): void;
  readonly receipts: Pick<Receipts, 'taken' | 'await'>;
  checkpoint(): Checkpoint;
  /** The number of members that the engine knows. */
  memberCount(): number;
  clocks(): Clocks;
  catalogue(): Pick<CatalogueView, 'self' | 'since'> | undefined;
  /** The service catalogue that the main thread already received before the engine restarted. */
  readonly catalogueSent?: readonly OwnerDelta[] | undefined;
  /** Whether the receiving process might take over the engine of a shared node. */
  readonly isSuccessor?: boolean | undefined;
  /** Runs `flush` soon, but not synchronously. The outbox schedules only one flush at a time. */
  schedule(flush: () => void): void;
}

export class Outbox {
  /** The queue of service updates. The updates go to the main thread in the same batches as the other outputs. */
  readonly registry: RegistryOutbox;
  readonly #options: OutboxOptions;
  #facts: Fact[] = [];
  #messages: PositionedMessage[] = [];
  #messagesDropped = 0;
  #hasDroppedEvents = false;
  #answers: CommandResponse[] = [];
  #notes: Note[] = [];
  #notesDropped = 0;
  #nameLost: Batch['nameLost'];
  /** Whether the next batch must contain the full state, for example because the outbox has dropped member changes. */
  #hasGap = false;
  #lastBatch = 0;
  #isScheduled = false;
  /** The numbers of the extra batches (see `#mayPostExtra`). These batches do not count towards the normal limits. */
  #extras: number[] = [];

  constructor(options: OutboxOptions) {
    this.#options = options;
    this.registry = new RegistryOutbox({
      catalogue: () => options.catalogue(),
      sent: options.catalogueSent,
      wake: () => this.#schedule(),
    });
  }

  /** Whether member changes were dropped. If so, the next batch carries the full state instead. */
  get hasGap(): boolean {
    return this.#hasGap;
  }

  /** Sends a checkpoint of the engine's whole state immediately. */
  sendCheckpoint(): void {
    this.#hasGap = true;
    this.#forgetFacts();
    this.#post();
  }

  fact(fact: Fact): void {
    if (this.#hasGap) return;
    if (this.#mayPostFacts()) this.#post();
    if (this.#facts.length < factsPerBatchMax) {
      this.#facts.push(fact);
      if (this.#mayPostFacts()) this.#post();
      else this.#schedule();
      return;
    }
    // The batch is full, and the main thread is blocked. Drop the changes, and send the full state later.
    this.#hasGap = true;
    this.#forgetFacts();
  }

  /**
   * Queues a message, to be delivered after all member changes that are already queued. If the main thread is blocked
   * for too long, new messages are dropped.
   */
  message(message: EngineMessage): void {
    if (this.#messages.length >= messagesPerBatchMax && this.#hasCredit()) this.#post();
    if (this.#messages.length >= messagesPerBatchMax) {
      this.#messagesDropped += 1;
      this.#hasDroppedEvents ||= message.kind === 'user-event' || message.kind === 'events-missed';
      return;
    }
    this.#messages.push({ facts: this.#facts.length, message });
    this.#schedule();
  }

  /**
   * Queues the result of a command, to be delivered after all member changes that are already queued. Results are never
   * dropped. The limit on pending commands keeps the queue small.
   */
  answered(id: number, result: CommandResult): void {
    this.#answers.push({ id, result });
    this.#schedule();
  }

  note(note: Note): void {
    if (this.#notes.length >= notesPerBatchMax) this.#notesDropped += 1;
    else this.#notes.push(note);
    this.#schedule();
  }

  nameLost(vote: NonNullable<Batch['nameLost']>): void {
    this.#nameLost = vote;
    this.#schedule();
  }

  /** Sends the next batch, unless too many batches are unacknowledged. Call `flush` after each acknowledgement. */
  flush(): void {
    if (this.#isEmpty()) return;
    if (this.#mayPost()) this.#post();
    else if (this.#mayPostExtra()) {
      this.#extras = [...this.#untakenExtras, this.#lastBatch + 1];
      this.#post();
    } else {
      this.#options.receipts.await();
      // Check again. An acknowledgement that arrived just before `await()` causes no notification.
      if (this.#mayPost()) this.#post();
    }
  }

  #forgetFacts(): void {
    this.#facts = [];
    this.#messages = this.#messages.map(({ message }) => ({ facts: 0, message }));
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.schedule(() => {
      this.#isScheduled = false;
      this.flush();
    });
  }

  #isEmpty(): boolean {
    return (
      !this.#hasGap &&
      this.#facts.length === 0 &&
      this.#messages.length === 0 &&
      this.#answers.length === 0 &&
      this.#notes.length === 0 &&
      this.#nameLost === undefined &&
      this.registry.isEmpty
    );
  }

  get #untaken(): number {
    return this.#lastBatch - this.#options.receipts.taken - this.#untakenExtras.length;
  }

  get #untakenExtras(): readonly number[] {
    return this.#extras.filter((number) => number > this.#options.receipts.taken);
  }

  /**
   * A process that might take over a shared node gets extra batches when the node's services change, even while that
   * process is blocked. Otherwise the process would publish an outdated list of services after a takeover.
   */
  #mayPostExtra(): boolean {
    if (this.#options.isSuccessor !== true || !this.registry.hasOwnChanges) return false;
    return this.#untakenExtras.length < batchesUntakenMax;
  }

  #hasCredit(): boolean {
    return this.#untaken < batchesUntakenMax;
  }

  /** Whether a full batch of member changes is ready and may be sent now. */
  #mayPostFacts(): boolean {
    if (this.#facts.length < factsPerBatchMax) return false;
    const facts = this.#options.memberCount() * factsUntakenPerMember;
    return this.#untaken < Math.max(batchesUntakenMax, facts / factsPerBatchMax);
  }

  #mayPost(): boolean {
    return (
      this.#untaken < batchesUntakenEager ||
      this.#mayPostFacts() ||
      (this.#messages.length >= messagesPerBatchMax && this.#hasCredit())
    );
  }

  #post(): void {
    this.#lastBatch += 1;
    if (this.#notesDropped > 0) this.#notes.push(droppedNote('notes', this.#notesDropped));
    if (this.#messagesDropped > 0) {
      this.#notes.push(droppedNote('messages', this.#messagesDropped));
    }
    if (this.#hasDroppedEvents) {
      const message = { kind: 'events-missed', reason: 'blocked' } as const;
      this.#messages.push({ facts: this.#facts.length, message });
    }
    const batch: Batch = {
      kind: 'batch',
      number: this.#lastBatch,
      checkpoint: this.#hasGap ? this.#options.checkpoint() : undefined,
      facts: this.#facts,
      messages: this.#messages,
      clocks: this.#options.clocks(),
      registry: this.registry.take(),
      answers: this.#answers,
      notes: this.#notes,
      nameLost: this.#nameLost,
    };
    this.#hasGap = false;
    this.#facts = [];
    this.#messages = [];
    this.#messagesDropped = 0;
    this.#hasDroppedEvents = false;
    this.#answers = [];
    this.#notes = [];
    this.#notesDropped = 0;
    this.#nameLost = undefined;
    this.#options.post(batch);
    if (!this.registry.isEmpty) this.#schedule();
  }
}

function droppedNote(what: 'notes' | 'messages', count: number): Note {
  return {
    level: 'warn',
    text: `some ${what} were left out, because the main thread did not take them in time`,
    fields: { count },
  };
}
