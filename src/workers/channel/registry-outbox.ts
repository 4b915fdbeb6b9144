/**
 * Queues service updates for the main thread. The queue stays small even if the main thread is blocked, because it
 * stores only the names of the members whose services changed. The services themselves are read when a batch is sent.
 */

import type { CatalogueView } from '../../catalogue/view.ts';
import type { CheckRun, Expiry, RegistrarReply } from '../../checks/registrar-protocol.ts';
import type { OwnerDelta, OwnerHead } from '../../model/messages/catalogue-message.ts';
import type { RegistrarResponse, RegistryUpdates } from './port-protocol.ts';

/**
 * Approximate maximum size of the catalogue updates in one batch. A batch can be larger, because the changes of one
 * member are never split across batches.
 */
export const catalogueBatchBytesMax = 256 * 1024;

/** Approximate encoded size of a catalogue entry, not counting the entry's id and body. */
const entryOverheadBytes = 32;

export interface RegistryOutboxOptions {
  /** The engine's catalogue; `undefined` if there is none, or the engine no longer runs. */
  catalogue(): Pick<CatalogueView, 'self' | 'since'> | undefined;
  /** The service catalogue that the main thread already received before the engine restarted. */
  readonly sent?: readonly OwnerDelta[] | undefined;
  /** Called when there is something to send. */
  wake(): void;
}

type Known = Pick<OwnerHead, 'epoch' | 'version'>;

export class RegistryOutbox {
  readonly #options: RegistryOutboxOptions;
  /** The names of the members that have service changes waiting to be sent to the main thread. */
  readonly #changed = new Set<string>();
  readonly #sent = new Map<string, Known>();
  /** The health checks that are due to run on the main thread. Only the latest run of each check is kept. */
  #runs = new Map<string, CheckRun>();
  /** Expired registrations. The list is bounded, because each registration expires only once. */
  #expiries: Expiry[] = [];
  /** Replies to the main thread's requests about local services. There is at most one per pending request. */
  #replies: RegistrarResponse[] = [];

  constructor(options: RegistryOutboxOptions) {
    this.#options = options;
    for (const { owner, epoch, to } of options.sent ?? []) {
      this.#sent.set(owner, { epoch, version: to });
    }
  }

  get isEmpty(): boolean {
    return (
      this.#changed.size === 0 &&
      this.#runs.size === 0 &&
      this.#expiries.length === 0 &&
      this.#replies.length === 0
    );
  }

  /** Whether a change of this node's own services is waiting. */
  get hasOwnChanges(): boolean {
    const self = this.#options.catalogue()?.self.owner;
    return self !== undefined && this.#changed.has(self);
  }

  catalogueChanged(owner: string): void {
    this.#changed.add(owner);
    this.#options.wake();
  }

  /**
   * Queues a health check request for the main thread. The new request replaces any queued request for the same check,
   * because the older request has already timed out.
   */
  checkDue(run: CheckRun): void {
    this.#runs.set(`${run.id.length} ${run.id} ${run.check}`, run);
    this.#options.wake();
  }

  expired(expiry: Expiry): void {
    this.#expiries.push(expiry);
    this.#options.wake();
  }

  /** Queues the reply to a request. Any service changes that the request caused are delivered before the reply. */
  replied(id: number, reply: RegistrarReply): void {
    this.#replies.push({ id, reply });
    this.#options.wake();
  }

  /** Removes and returns the updates for the next batch. Updates that do not fit stay in the queue. */
  take(): RegistryUpdates | undefined {
    if (this.isEmpty) return undefined;
    const updates = {
      catalogue: this.#takeDeltas(),
      expiries: this.#expiries,
      runs: [...this.#runs.values()],
      replies: this.#replies,
    };
    this.#expiries = [];
    this.#replies = [];
    if (this.#runs.size > 0) this.#runs = new Map();
    return updates;
  }

  #takeDeltas(): readonly OwnerDelta[] {
    const view = this.#options.catalogue();
    const deltas: OwnerDelta[] = [];
    if (view === undefined) {
      // The engine has stopped. Drop the queued changes, because the next engine will send its own catalogue.
      this.#changed.clear();
      return deltas;
    }
    let bytesLeft = catalogueBatchBytesMax;
    for (const owner of this.#inOrder(view.self.owner)) {
      const sent = this.#sent.get(owner);
      const delta = view.since(owner, sent);
      const bytes = delta === undefined ? 0 : sizeOf(delta);
      if (bytes > bytesLeft && deltas.length > 0) break;
      this.#changed.delete(owner);
      if (delta === undefined || (isGone(delta) && sent === undefined)) continue;
      bytesLeft -= bytes;
      deltas.push(delta);
      if (isGone(delta)) this.#sent.delete(owner);
      else this.#sent.set(owner, { epoch: delta.epoch, version: delta.to });
    }
    return deltas;
  }

  *#inOrder(self: string): Generator<string> {
    if (this.#changed.has(self)) yield self;
    for (const owner of this.#changed) if (owner !== self) yield owner;
  }
}

/** Whether the engine has forgotten the member and its services. */
function isGone({ epoch }: OwnerDelta): boolean {
  return epoch === 0;
}

function sizeOf({ owner, entries }: OwnerDelta): number {
  let bytes = owner.length + entryOverheadBytes;
  for (const { id, body } of entries) bytes += entryOverheadBytes + id.length + (body?.length ?? 0);
  return bytes;
}
