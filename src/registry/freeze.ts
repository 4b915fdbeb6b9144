/** Detects when many members fail at once, and holds failed members, whose services are then kept. */

import { BehaviorSubject } from 'rxjs';
import type { Observable } from 'rxjs';
import { createActor } from 'xstate';
import type { ActorRefFrom } from 'xstate';

import { freezeMachine, thawsAt } from '../machines/freeze-machine.ts';
import type { FreezeEvent, FreezeOptions } from '../machines/freeze-machine.ts';
import type { Freeze } from './api.ts';
import type { Clock } from './clock.ts';

/**
 * Shortest pause of this process that freezes the registry: shorter ones are normal (garbage collection, a
 * busy machine).
 */
export const pauseMsMin = 1_000;

interface Failure {
  readonly at: number;
  /** The number of members that had not failed before, including this one. */
  readonly members: number;
}

export interface FreezeGuardOptions extends FreezeOptions {
  readonly clock: Clock;
  /** The number of members that are suspected now. */
  suspects(this: void): number;
  /** Called when a freeze has ended by its timer: these members are no longer held. */
  thawed(names: readonly string[]): void;
}

const steady: Freeze = { isFrozen: false };

/**
 * Decides which failed members are held, which means that their services are kept. The methods return the
 * members that are newly held or released. When the caller has updated the services of these members, it
 * calls `emitState`, which emits the new state on `freeze$`.
 */
export class FreezeGuard {
  readonly #freeze = new BehaviorSubject<Freeze>(steady);
  #next: Freeze = steady;
  readonly #options: FreezeGuardOptions;
  readonly #actor: ActorRefFrom<typeof freezeMachine>;
  /** Members that failed within the window and are still failed, in the order in which they did. */
  readonly #failures = new Map<string, Failure>();
  readonly #held = new Set<string>();
  #pausedForMs = 0;
  #cancelTimer: () => void = () => undefined;
  #isClosed = false;

  constructor(options: FreezeGuardOptions) {
    this.#options = options;
    this.#actor = createActor(freezeMachine, { input: options });
    this.#actor.start();
  }

  /** Emits the current state first, then each change. */
  get freeze$(): Observable<Freeze> {
    return this.#freeze.asObservable();
  }

  /** The state that was emitted last. */
  get freeze(): Freeze {
    return this.#freeze.value;
  }

  /** Whether failed members are held now. */
  get isFrozen(): boolean {
    return this.#actor.getSnapshot().value === 'frozen';
  }

  get freezes(): number {
    return this.#actor.getSnapshot().context.freezes;
  }

  isHeld(name: string): boolean {
    return this.#held.has(name);
  }

  /**
   * Notes that a member failed at `at`, the time in its record. `members` is the number of members that had
   * not failed before, including this one.
   */
  memberFailed(name: string, at: number, members: number): readonly string[] {
    this.#forgetBefore(at - this.#options.freezeWindowMs);
    this.#failures.set(name, { at, members });
    const [first] = this.#failures.values();
    const wasFrozen = this.isFrozen;
    this.#send({
      type: 'failed',
      at: this.#options.clock.now(),
      failed: this.#failures.size + this.#options.suspects(),
      members: first?.members ?? members,
    });
    if (!this.isFrozen) return [];
    const added = wasFrozen ? [name] : [...this.#failures.keys()];
    for (const held of added) this.#held.add(held);
    this.#next = this.#described();
    return added;
  }

  /** Notes a failure that does not count towards a freeze, but is held by one that has begun. */
  holdIfFrozen(name: string): readonly string[] {
    if (!this.isFrozen) return [];
    this.#held.add(name);
    this.#next = this.#described();
    return [name];
  }

  /** Notes that a failed member has returned, has left or was reaped. */
  memberReturned(name: string): readonly string[] {
    this.#failures.delete(name);
    if (!this.#held.delete(name)) return [];
    const released = this.#fewerFailed();
    if (this.isFrozen) this.#next = this.#described();
    return [name, ...released];
  }

  /** Notes that a suspicion has ended without a failure. */
  memberRefuted(): readonly string[] {
    return this.isFrozen ? this.#fewerFailed() : [];
  }

  /** Notes that this process did not run for `forMs` milliseconds. */
  paused(forMs: number): void {
    if (forMs < pauseMsMin) return;
    this.#pausedForMs = forMs;
    this.#send({ type: 'paused', at: this.#options.clock.now() });
    if (this.isFrozen) this.#next = this.#described();
  }

  /** Emits the state on `freeze$` if it has changed. */
  emitState(): void {
    if (this.#freeze.value !== this.#next) this.#freeze.next(this.#next);
  }

  /** Emits nothing more. The members that are held remain so. */
  close(): void {
    this.#isClosed = true;
    this.#cancelTimer();
    this.#actor.stop();
    this.#freeze.complete();
  }

  /** Failures come in the order of their times, apart from those that were missed at first. */
  #forgetBefore(time: number): void {
    for (const [name, { at }] of this.#failures) {
      if (at >= time) return;
      this.#failures.delete(name);
    }
  }

  #send(event: FreezeEvent): void {
    if (this.#isClosed) return;
    this.#actor.send(event);
    this.#cancelTimer();
    if (!this.isFrozen) return;
    const { clock, suspects, freezeMsMax } = this.#options;
    const { context } = this.#actor.getSnapshot();
    const waitMs = Math.max(0, thawsAt(context) - clock.now());
    this.#cancelTimer = clock.after(waitMs, () => {
      const at = clock.now();
      const isLasting = suspects() > 0 && at < context.since + freezeMsMax;
      this.#send({ type: isLasting ? 'suspected' : 'time-passed', at });
      if (!this.isFrozen) this.#options.thawed(this.#thaw());
    });
  }

  /** Ends the freeze if the remaining failures are no longer a mass failure. Returns the released members. */
  #fewerFailed(): readonly string[] {
    this.#send({ type: 'returned', failed: this.#held.size + this.#options.suspects() });
    return this.isFrozen ? [] : this.#thaw();
  }

  #thaw(): readonly string[] {
    const names = [...this.#held];
    this.#held.clear();
    this.#failures.clear();
    this.#next = steady;
    return names;
  }

  #described(): Freeze {
    const { reason = 'mass-failure', since, members: of } = this.#actor.getSnapshot().context;
    const members = [...this.#held];
    const kept = `Their services are kept until they return, or failures have stopped.`;
    const suspects = this.#options.suspects();
    const more = suspects === 0 ? '' : `, and ${suspects} more are suspected`;
    const text =
      reason === 'paused'
        ? `This process did not run for ${Math.round(this.#pausedForMs)} ms, so it may be its own fault if members seem to have failed since (${members.length} so far). ${kept}`
        : `${members.length} of ${of} members failed at about the same time${more}. ${kept}`;
    return { isFrozen: true, reason, text, since, members };
  }
}
