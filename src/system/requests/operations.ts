/**
 * Publishes operations, such as a join or a request to a service, on a channel of `node:diagnostics_channel`. Tracers
 * subscribe to that channel. Without a subscriber, an operation costs only the check of one flag.
 */

import { channel } from 'node:diagnostics_channel';

import { isError } from '../../utils/realms.ts';

export const operationChannel = 'folkmoot.operation';

const operations = channel(operationChannel);

export type Attributes = Readonly<Record<string, string | number>>;

export interface OperationInfo {
  readonly name: string;
  /** The span kind, as OpenTelemetry defines it. */
  readonly kind: 'internal' | 'client' | 'server' | 'producer';
  readonly attributes: Attributes;
}

export interface Outcome {
  /** The error, or a failure status as a string; `undefined` if the operation succeeded. */
  readonly failure?: Error | string | undefined;
  /** Attributes that were not known when the operation began. */
  readonly attributes?: Attributes;
}

export interface OperationObserver {
  /** Runs a part of the operation in the tracer's async context, and returns the result. */
  run<T>(part: () => T): T;
  /** Called once, when the operation ends. */
  ended(outcome: Outcome): void;
}

/** One traced operation. Subscribers of the channel receive this object before the operation begins. */
export class ObservedOperation {
  readonly info: OperationInfo;
  readonly #observers: OperationObserver[] = [];

  constructor(info: OperationInfo) {
    this.info = info;
  }

  observe(observer: OperationObserver): void {
    this.#observers.push(observer);
  }

  run<T>(part: () => T): T {
    const all = this.#observers.reduce<() => T>(
      (inner, observer) => () => observer.run(inner),
      part,
    );
    return all();
  }

  end(outcome: Outcome = {}): void {
    for (const observer of this.#observers.splice(0)) observer.ended(outcome);
  }
}

/** Whether a tracer is subscribed. */
export function isObserved(): boolean {
  return operations.hasSubscribers;
}

/** Begins a traced operation. Returns `undefined` if no tracer is subscribed. */
export function beginOperation(info: () => OperationInfo): ObservedOperation | undefined {
  if (!operations.hasSubscribers) return undefined;
  const operation = new ObservedOperation(info());
  operations.publish(operation);
  return operation;
}

/** Runs `part` in the async contexts of the operation's tracers. Without tracers, calls `part` directly. */
export function runIn<T>(operation: ObservedOperation | undefined, part: () => T): T {
  return operation === undefined ? part() : operation.run(part);
}

/** Runs `work` as one traced operation. The operation ends when the returned promise settles. */
export function observed<T>(info: () => OperationInfo, work: () => Promise<T>): Promise<T> {
  const operation = beginOperation(info);
  return operation === undefined ? work() : followed(operation, work);
}

async function followed<T>(operation: ObservedOperation, work: () => Promise<T>): Promise<T> {
  try {
    const value = await operation.run(work);
    operation.end();
    return value;
  } catch (error) {
    operation.end({ failure: isError(error) ? error : String(error) });
    throw error;
  }
}
