/** Holds one service instance of this node, with its running checks. */

import { withTimeoutRemark } from '../model/timeout-remark.ts';
import { nodeRecordService } from '../model/service.ts';
import type { ServiceRecord } from '../model/service.ts';
import type { OutputsAnswer } from '../model/status-history.ts';
import { limits } from '../wire/limits.ts';
import { serviceRecordBytes } from '../wire/service-record.ts';
import type { ModeState, RegistrationSpec } from './check-spec.ts';
import type { RunningCheck } from './running-check.ts';
import { firstLog, historyOf, nextLog } from './status-log.ts';
import type { StatusLog } from './status-log.ts';

export class Registered {
  /** Resolves when the service catalogue contains all changes made to this instance so far. Never rejects. */
  announced: Promise<unknown> = Promise.resolve();
  #state: ModeState;
  readonly recordBytesMax: number | undefined;
  readonly #record: Omit<RegistrationSpec['record'], keyof ModeState>;
  readonly #checks: ReadonlyMap<string, RunningCheck>;
  readonly #isRestored: boolean;
  #log: StatusLog | undefined;

  /** `before` is the registration that this one replaces. */
  constructor(spec: RegistrationSpec, checks: readonly RunningCheck[], before?: Registered) {
    const { record, recordBytesMax } = spec;
    this.#isRestored = spec.isRestored === true || spec.resumed !== undefined;
    if (before !== undefined) this.#log = before.#log;
    const { mode, maintenanceReason, nodeMaintenanceReason, ...rest } = record;
    this.#state = {
      mode,
      ...(maintenanceReason !== undefined && { maintenanceReason }),
      ...(nodeMaintenanceReason !== undefined && { nodeMaintenanceReason }),
    };
    this.recordBytesMax = recordBytesMax;
    this.#record = rest;
    this.#checks = new Map(checks.map((check) => [check.spec.name, check]));
  }

  get id(): string {
    return this.#record.id;
  }

  /** Whether this is the special record that holds the node's own health checks, rather than a real service. */
  get isOfNode(): boolean {
    return this.#record.service === nodeRecordService;
  }

  /** The current service record of this instance, as it is written to the catalogue. */
  get record(): ServiceRecord {
    const all = [...this.#checks.values()];
    const plain = { ...this.#record, ...this.#state, checks: all.map(({ summary }) => summary) };
    const isMarked = (one: RunningCheck): boolean =>
      one.isInPanicMode || (one.isLate && one.summary.status === 'critical');
    if (!all.some(isMarked)) return plain;
    const checks = all.map((one) => (isMarked(one) ? withTimeoutRemark(one.summary) : one.summary));
    const marked = { ...plain, checks };
    const bytesMax = this.recordBytesMax ?? limits.catalogueBodyBytesMax;
    return serviceRecordBytes(marked) <= bytesMax ? marked : plain;
  }

  outputs(now: number): OutputsAnswer {
    return {
      outputs: [...this.#checks.values()].map(({ output }) => output),
      history: this.#log && historyOf(this.#log, now),
    };
  }

  /** Notes the changes in a record that is being published. */
  remember(record: ServiceRecord, now: number): void {
    const log = this.#log ?? firstLog(record, this.#isRestored ? undefined : now);
    this.#log = nextLog(log, record, now, (name) => this.check(name)?.isFirstResult === true);
  }

  /** Returns a function that brings back the earlier mode, with its age. */
  setMode(state: ModeState): () => void {
    const stateBefore = this.#state;
    const periodBefore = this.#log?.mode;
    this.#state = state;
    return () => {
      this.#state = stateBefore;
      if (this.#log && periodBefore) this.#log = { ...this.#log, mode: periodBefore };
    };
  }

  check(name: string): RunningCheck | undefined {
    return this.#checks.get(name);
  }

  setNeeded(isNeeded: boolean): void {
    for (const check of this.#checks.values()) check.setNeeded(isNeeded);
  }

  start(): void {
    for (const check of this.#checks.values()) check.start();
  }

  /** Stops the checks, except those that `other` also uses. Resolves when the runs of the stopped checks have ended. */
  async stop(other?: Registered): Promise<void> {
    const own = [...this.#checks.values()].filter(
      (check) => other?.check(check.spec.name) !== check,
    );
    await Promise.all(own.map((check) => check.stop()));
  }
}
