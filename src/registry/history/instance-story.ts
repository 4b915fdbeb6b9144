/** What has happened to one instance within one line of the history, in its order. */

import type { EventKind, InstanceEvent } from './instance-events.ts';

/** `started` is the first pass of a new instance. `came-back` is a process that registers an instance again. */
export type StepKind = EventKind | 'started' | 'came-back';

/** Something that has happened `count` times in a row. */
export interface Repeated {
  readonly kind: StepKind;
  count: number;
}

/** A return implies these, so they would only hide how often it has happened. */
const impliedByReturn: ReadonlySet<StepKind> = new Set(['started', 'drained', 'went']);

export class InstanceStory {
  readonly happened: Repeated[] = [];
  #last: InstanceEvent;
  #restarts = 0;
  #hasPassed = true;
  #hasReplacedCritical = false;

  constructor(first: InstanceEvent) {
    this.#last = first;
  }

  get last(): InstanceEvent {
    return this.#last;
  }

  /** Whether a process came with a critical check, and has not passed. A roll-back under the same name must not hide that. */
  get hasFailedStart(): boolean {
    return !this.#hasPassed || this.#hasReplacedCritical;
  }

  get restarts(): number {
    return this.#restarts;
  }

  add(given: StepKind, event: InstanceEvent): void {
    const kind = this.#kindOf(given, event);
    const isReturn = kind === 'restarted' || kind === 'came-back';
    if (isReturn) {
      this.#hasReplacedCritical ||= !this.#hasPassed;
      this.happened.length =
        this.happened.findLastIndex((past) => !impliedByReturn.has(past.kind)) + 1;
    }
    if (isReturn || kind === 'came') this.#hasPassed = event.status !== 'critical';
    if (kind === 'restarted') this.#restarts += 1;
    if (kind === 'started') this.#hasPassed = true;
    const latest = this.happened.at(-1);
    if (latest?.kind === kind) latest.count += 1;
    else this.happened.push({ kind, count: 1 });
    this.#last = event;
  }

  #kindOf(kind: StepKind, { epoch }: InstanceEvent): StepKind {
    if (kind !== 'came' || this.#last.kind !== 'went') return kind;
    return epoch === this.#last.epoch ? 'came-back' : 'restarted';
  }
}
