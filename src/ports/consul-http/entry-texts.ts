/**
 * Caches the JSON of each entry of a list, such as `health/service`. When one of a thousand instances changes, only that
 * instance is serialised again.
 */

import type { Member } from '../../model/members/member.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { SlicedQueue } from '../../system/tasks/sliced-queue.ts';
import { unpooled } from '../../system/unpooled.ts';
import { ReadyBody } from './route-response.ts';
import type { ShapeContext } from './shapes.ts';

const closing = Buffer.from(']');

/** Number of sources to serialise before yielding to the event loop. */
const textsPerStep = 50;

export interface EntryText {
  /** The entry's JSON with a leading comma. The comma lets the server build a list by concatenation. */
  readonly bytes: Buffer;
  readonly node: string;
  readonly status: string | undefined;
  /** The entry as an object. Only a filter needs it, so it takes no memory until then. */
  parsed: unknown;
}

/** A source is immutable, but its JSON also contains node data and check outputs. The other fields track those. */
interface Cached {
  readonly texts: readonly EntryText[];
  readonly member: Member | undefined;
  readonly indexKey: string;
  readonly index: number;
  readonly revision: number;
}

export class EntryTexts<Source extends ServiceInstance | Member, Shape> {
  readonly #context: ShapeContext;
  readonly #shapesOf: (source: Source) => readonly Shape[];
  readonly #statusOf: ((shape: Shape) => string) | undefined;
  readonly #cached = new WeakMap<Source, Cached>();
  readonly #queue = new SlicedQueue();
  /** The number of sources that have been serialised so far. */
  #made = 0;

  constructor(
    context: ShapeContext,
    shapesOf: (source: Source) => readonly Shape[],
    statusOf?: (shape: Shape) => string,
  ) {
    this.#context = context;
    this.#shapesOf = shapesOf;
    this.#statusOf = statusOf;
  }

  /** Returns the entries of the current instances or members. */
  async of(current: () => readonly Source[]): Promise<readonly EntryText[]> {
    return this.#queue.resultOf(this.#read(current));
  }

  /** Pauses regularly to let other tasks run. Sources can change during a pause, so it then reads all again at once. */
  *#read(current: () => readonly Source[]): Generator<void, readonly EntryText[], void> {
    const entries: EntryText[] = [];
    const first = this.#made;
    let pauses = 0;
    for (const source of current()) {
      for (const text of this.#textsOf(source)) entries.push(text);
      if (this.#made - first < (pauses + 1) * textsPerStep) continue;
      pauses += 1;
      yield;
    }
    return pauses === 0 ? entries : current().flatMap((source) => this.#textsOf(source));
  }

  #textsOf(source: Source): readonly EntryText[] {
    const node = isInstance(source) ? source.node : source.name;
    const known = this.#cached.get(source);
    const member = this.#context.member(node);
    const indexKey = known?.indexKey ?? `node/${node}`;
    const index = this.#context.index(indexKey);
    const revision = this.#revisionOf(source, node);
    if (known?.revision === revision && known.index === index && known.member === member)
      return known.texts;
    const texts = this.#shapesOf(source).map((shape) => ({
      bytes: unpooled(`,${JSON.stringify(shape)}`),
      node,
      status: this.#statusOf?.(shape),
      parsed: undefined,
    }));
    this.#cached.set(source, { texts, member, indexKey, index, revision });
    this.#made += 1;
    return texts;
  }

  /** A number that changes with what no index shows: local check outputs, and whether a failed member still serves. */
  #revisionOf(source: ServiceInstance | Member, node: string): number {
    const { own, nodeRecord, hasStaleServices } = this.#context;
    if (node !== own.node) return Number(source.status === 'failed' && hasStaleServices(node));
    const record = nodeRecord(node);
    const ofNode = record === undefined ? 0 : own.revisionOf(record.id);
    return ofNode + (isInstance(source) ? own.revisionOf(source.id) : 0);
  }
}

export function parsedEntry(entry: EntryText): unknown {
  return (entry.parsed ??= JSON.parse(entry.bytes.toString('utf8', 1)));
}

export function joined(entries: readonly EntryText[]): ReadyBody {
  if (entries.length === 0) return new ReadyBody('[]');
  const list = Buffer.concat([...entries.map(({ bytes }) => bytes), closing]);
  // Each entry begins with a comma. Overwrite the first comma with the opening bracket.
  list.write('[');
  return new ReadyBody(list);
}

function isInstance(source: ServiceInstance | Member): source is ServiceInstance {
  return 'service' in source;
}
