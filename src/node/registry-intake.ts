/** Passes the runtime's reports on services to the registry of this node, if there is one. */

import { Subject } from 'rxjs';
import type { Observable } from 'rxjs';

import type { CheckRun, CheckRunResult, Expiry } from '../checks/registrar-protocol.ts';
import type { OwnerDelta } from '../model/catalogue-message.ts';
import type { Cause } from '../model/fact.ts';
import type { RegistryFeed } from './internals.ts';

export class RegistryIntake implements RegistryFeed {
  readonly #catalogue = new Subject<readonly OwnerDelta[]>();
  readonly #expired = new Subject<Expiry>();
  readonly #paused = new Subject<{ readonly forMs: number; readonly at: number }>();
  readonly #restored = new Subject<void>();

  readonly members$: Observable<string>;
  readonly cause: () => Cause;
  readonly catalogue$ = this.#catalogue.asObservable();
  readonly expired$ = this.#expired.asObservable();
  readonly paused$ = this.#paused.asObservable();
  readonly restored$ = this.#restored.asObservable();
  runCheck: RegistryFeed['runCheck'];

  constructor(members$: Observable<string>, cause: () => Cause) {
    this.cause = cause;
    this.members$ = members$;
  }

  catalogue(deltas: readonly OwnerDelta[]): void {
    this.#catalogue.next(deltas);
  }

  expired(expiry: Expiry): void {
    this.#expired.next(expiry);
  }

  paused(pause: { readonly forMs: number; readonly at: number }): void {
    this.#paused.next(pause);
  }

  restored(): void {
    this.#restored.next();
  }

  /** Runs a check function through the registry. Without a registry, the check is critical. */
  async run(run: CheckRun): Promise<CheckRunResult> {
    if (this.runCheck !== undefined) return this.runCheck(run);
    return { run: run.run, status: 'critical', output: 'the node has no registry to run checks' };
  }

  /** Completes all streams. */
  close(): void {
    for (const subject of [this.#catalogue, this.#expired, this.#paused, this.#restored]) {
      subject.complete();
    }
  }
}
