/**
 * Caches the JSON of each instance for `health/service`. When one of a thousand instances changes, only that instance
 * is serialised again.
 */

import type { ServiceInstance } from '../../registry/api.ts';
import { SlicedQueue } from '../../system/sliced-queue.ts';
import { ReadyBody } from './answer.ts';
import { entryOf, isPassing } from './service-entry.ts';
import type { ShapeContext } from './shapes.ts';

const closing = Buffer.from(']');

/** Number of instances to serialise before yielding to the event loop. */
const textsPerStep = 50;

interface EntryText {
  /** The instance's JSON with a leading comma. The comma lets the server build a list by concatenation. */
  readonly bytes: Buffer;
  readonly isPassing: boolean;
  // The instance is immutable, but its JSON also contains node data and check outputs. `basis` tracks the node data,
  // and `revision` tracks the check outputs. If either changes, the cached JSON is stale.
  readonly basis: NodeBasis;
  readonly revision: number;
}

/** The node data that is repeated in the JSON of every instance on that node. */
interface NodeBasis {
  readonly node: string;
  readonly member: unknown;
  readonly index: number;
  /** A number that increases when the output of a node-level check might have changed. */
  readonly revision: number;
}

export class EntryTexts {
  readonly #context: ShapeContext;
  readonly #texts = new WeakMap<ServiceInstance, EntryText>();
  readonly #queue = new SlicedQueue();
  /** The number of instances that have been serialised so far. */
  #made = 0;

  constructor(context: ShapeContext) {
    this.#context = context;
  }

  /** Returns the current service instances as a JSON array. If `passing` is set, only healthy instances are listed. */
  async listOf(current: () => readonly ServiceInstance[], passing: boolean): Promise<ReadyBody> {
    const entries = await this.#queue.resultOf(this.#read(current));
    return joined(entries.filter((entry) => entry.isPassing || !passing));
  }

  /**
   * Returns the JSON of all instances. The loop pauses regularly to let other tasks run. Instances can change during a
   * pause, so the method then reads all instances again without pausing.
   */
  *#read(current: () => readonly ServiceInstance[]): Generator<void, readonly EntryText[], void> {
    const entries: EntryText[] = [];
    const first = this.#made;
    let pauses = 0;
    for (const entry of this.#entriesOf(current())) {
      entries.push(entry);
      if (this.#made - first < (pauses + 1) * textsPerStep) continue;
      pauses += 1;
      yield;
    }
    return pauses === 0 ? entries : [...this.#entriesOf(current())];
  }

  *#entriesOf(instances: readonly ServiceInstance[]): Generator<EntryText, void, void> {
    let basis: NodeBasis | undefined;
    for (const instance of instances) {
      if (basis?.node !== instance.node) basis = this.#basisOf(instance.node);
      yield this.#of(instance, basis);
    }
  }

  #of(instance: ServiceInstance, basis: NodeBasis): EntryText {
    const { own } = this.#context;
    const revision = instance.node === own.node ? own.revisionOf(instance.id) : 0;
    const known = this.#texts.get(instance);
    if (known?.revision === revision && isSame(known.basis, basis)) return known;
    const entry = entryOf(instance, this.#context);
    const made = {
      bytes: Buffer.from(`,${JSON.stringify(entry)}`),
      isPassing: isPassing(entry),
      basis,
      revision,
    };
    this.#texts.set(instance, made);
    this.#made += 1;
    return made;
  }

  #basisOf(node: string): NodeBasis {
    const { member, nodeRecord, index, own } = this.#context;
    const record = node === own.node ? nodeRecord(node) : undefined;
    const revision = record === undefined ? 0 : own.revisionOf(record.id);
    return { node, member: member(node), index: index(`node/${node}`), revision };
  }
}

function joined(entries: readonly EntryText[]): ReadyBody {
  if (entries.length === 0) return new ReadyBody(Buffer.from('[]'));
  const list = Buffer.concat([...entries.map(({ bytes }) => bytes), closing]);
  // Each entry begins with a comma. Overwrite the first comma with the opening bracket.
  list.write('[');
  return new ReadyBody(list);
}

function isSame(one: NodeBasis, other: NodeBasis): boolean {
  return (
    one.member === other.member && one.index === other.index && one.revision === other.revision
  );
}
