/**
 * Makes records readable in JSON, and therefore in logs. By default, a map would become `{}`, a byte array would become
 * one number per byte, and a bigint would throw.
 *
 * The fix is a `toJSON` property. It is not enumerable, so records can still be cloned and compared as plain data. Byte
 * arrays do not get the property, because the MessagePack library would then encode them as strings.
 */

import { isBytes } from '../utils/realms.ts';
import type { Fact } from '../model/members/fact.ts';

const mapProperty = {
  value(this: ReadonlyMap<string, unknown>): Readonly<Record<string, unknown>> {
    return Object.fromEntries(this);
  },
};

const recordProperty = {
  value(this: object): Readonly<Record<string, unknown>> {
    return Object.fromEntries(
      Object.entries(this).map(([key, value]) => [key, toJsonValue(value)]),
    );
  },
  configurable: true,
};

/** Makes a map appear as an object in JSON. Returns the same map. */
export function serializableMap<M extends ReadonlyMap<string, unknown>>(map: M): M {
  return Object.defineProperty(map, 'toJSON', mapProperty);
}

/**
 * Makes a record readable in JSON. Bytes appear as base64, as in Go and Serf's tools, and a `bigint` appears as a
 * string. Returns the same record.
 */
export function serializableRecord<R extends object>(record: R): R {
  return Object.defineProperty(record, 'toJSON', recordProperty);
}

/** Makes the tags and bytes of a fact readable in JSON. Returns the same object. */
export function serializableFact<F extends Fact>(fact: F): F {
  if ('tags' in fact) serializableMap(fact.tags);
  else if (fact.kind === 'member-updated') serializableMap(fact.previousTags);
  return 'meta' in fact ? serializableRecord(fact) : fact;
}

function toJsonValue(value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  if (!isBytes(value)) return value;
  return Buffer.from(value.buffer, value.byteOffset, value.length).toString('base64');
}
