/** Gives the registrar what checks need from the main thread: its heartbeat and its certificate authorities. */

import { usesDefaultAuthorities } from '../../checks/authorities.ts';
import type { CheckSpec } from '../../checks/check-spec.ts';
import { MainBeat } from '../../checks/main-beat.ts';
import type { Registration } from '../api.ts';
import { AuthorityWatch } from './authority-watch.ts';
import type { AskRegistrar } from './registrar-client.ts';

export class MainThreadFeed {
  readonly #ask: AskRegistrar;
  /** The registrations that have event-loop checks. */
  readonly #watching = new Set<Registration>();
  /** The heartbeat of the main thread. It exists only while such a check needs it. */
  #beat: MainBeat | undefined;
  /** The heartbeat that the registrar has. */
  #beatSent: MainBeat | undefined;
  /** The registrations whose checks use the program's certificate authorities. */
  readonly #trusting = new Set<Registration>();
  /** It exists only while such a check needs it. */
  #authorities: AuthorityWatch | undefined;

  constructor(ask: AskRegistrar) {
    this.#ask = ask;
  }

  setChecks(registration: Registration, specs: readonly CheckSpec[]): void {
    this.#watching.delete(registration);
    this.#trusting.delete(registration);
    for (const { probe } of specs) {
      if (probe.kind === 'event-loop') this.#watching.add(registration);
      if (usesDefaultAuthorities(probe)) this.#trusting.add(registration);
    }
    this.#stopUnused();
  }

  /** Sends what the registrar lacks. Checks must not run before that. */
  async send(): Promise<void> {
    if (this.#trusting.size > 0) await (this.#authorities ??= new AuthorityWatch(this.#ask)).send();
    if (this.#watching.size === 0) return;
    const beat = (this.#beat ??= new MainBeat());
    if (this.#beatSent === beat) return;
    await this.#ask('watch the event loop', () => ({
      kind: 'watch-main',
      beat: beat.buffer,
      beatIntervalMs: beat.intervalMs,
    }));
    this.#beatSent = beat;
  }

  registrarLost(): void {
    this.#beatSent = undefined;
    this.#authorities?.registrarLost();
  }

  end(): void {
    this.#watching.clear();
    this.#trusting.clear();
    this.#stopUnused();
  }

  #stopUnused(): void {
    if (this.#watching.size === 0) {
      this.#beat?.stop();
      this.#beat = undefined;
    }
    if (this.#trusting.size === 0) {
      this.#authorities?.stop();
      this.#authorities = undefined;
    }
  }
}
