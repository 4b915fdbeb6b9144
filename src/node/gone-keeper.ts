/** Calls the delegate `reconnectTimeoutMs`, and tells the engine how long to keep each failed or left member. */

import type { Observable } from 'rxjs';

import type { LocalNodeState } from '../machines/local-machine.ts';
import type { Member } from '../model/member.ts';
import type { MemberEvent } from '../streams/member-events.ts';
import type { Commander } from './pending-commands.ts';
import type { Delegates } from './delegates.ts';
import type { NodeLogger } from './logger.ts';

/** Maximum number of results that are being sent to the engine at once. */
const sendingMax = 32;

export interface GoneKeeperOptions {
  readonly reconnectTimeoutMs: NonNullable<Delegates['reconnectTimeoutMs']>;
  /** The usual times for failed members, and for those that left. */
  readonly defaults: { readonly failedMs: number; readonly leftMs: number };
  readonly members: ReadonlyMap<string, Member>;
  readonly member$: Observable<MemberEvent>;
  readonly state$: Observable<LocalNodeState>;
  readonly commander: Commander;
  readonly log: NodeLogger;
}

/** Runs until its streams complete. */
export class GoneKeeper {
  readonly #options: GoneKeeperOptions;
  /** Members whose results are still to be sent, each once: bounded by the number of members. */
  readonly #pending = new Set<string>();
  #sending = 0;

  constructor(options: GoneKeeperOptions) {
    this.#options = options;
    options.member$.subscribe((event) => {
      if (event.kind !== 'member-failed' && event.kind !== 'member-leave') return;
      for (const { name } of event.members) this.#pending.add(name);
      this.#sendPending();
    });
    let before: LocalNodeState = 'alive';
    options.state$.subscribe((state) => {
      if (before === 'restarting' && state === 'alive') this.#sendAll();
      before = state;
    });
  }

  /** Sends the results for all members again, because a restarted engine does not know them. */
  #sendAll(): void {
    for (const { name } of this.#options.members.values()) this.#pending.add(name);
    this.#sendPending();
  }

  #sendPending(): void {
    for (const name of this.#pending) {
      if (this.#sending >= sendingMax) return;
      this.#pending.delete(name);
      const forMs = this.#keepMs(this.#options.members.get(name));
      if (forMs !== undefined) void this.#send(name, forMs); // Never rejects.
    }
  }

  async #send(name: string, forMs: number): Promise<void> {
    const { commander, log } = this.#options;
    this.#sending += 1;
    try {
      await commander.run({ kind: 'keep-gone', name, forMs });
    } catch (error) {
      log.debug({ member: name, err: error }, 'a member that is gone is kept for the usual time');
    } finally {
      this.#sending -= 1;
      this.#sendPending();
    }
  }

  /**
   * Calls the delegate. Its result is sent even if it equals the default, because the engine may have an older value.
   */
  #keepMs(member: Member | undefined): number | undefined {
    const { defaults, reconnectTimeoutMs, log } = this.#options;
    if (member?.memberState !== 'failed' && member?.memberState !== 'left') return undefined;
    const defaultMs = member.memberState === 'failed' ? defaults.failedMs : defaults.leftMs;
    try {
      const forMs: unknown = reconnectTimeoutMs(member, defaultMs);
      if (typeof forMs === 'number' && forMs >= 0) return forMs;
      log.warn({ member: member.name, said: forMs }, 'reconnectTimeoutMs gave no duration');
    } catch (error) {
      log.warn({ member: member.name, err: error }, 'reconnectTimeoutMs threw');
    }
    return undefined;
  }
}
