/**
 * Fits a service's metadata and Folkmoot's own `folkmoot-*` keys into Consul's limits. Consul allows at most 64 pairs.
 * A key may contain only letters, digits, `_` and `-`. A value may have at most 512 bytes.
 */

import { objectOf, jsonOrUndefined } from '../entries/entry-json.ts';

type Pair = readonly [string, string];

const prefix = 'folkmoot-';

/** Matches metadata keys that Consul can store unchanged. Such a key must not start with `consul-` or `folkmoot-`. */
const plainKey = /^(?!consul-|folkmoot-)[A-Za-z0-9_-]{1,128}$/;
const valueBytesMax = 512;
const pairsMax = 64;

/**
 * Builds Consul metadata from the user's pairs (`meta`) and Folkmoot's pairs (`own`). Folkmoot's keys get the prefix
 * `folkmoot-`.
 */
export function writeMeta(
  meta: ReadonlyMap<string, string>,
  own: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  const isPlain = ([key, value]: Pair): boolean =>
    plainKey.test(key) && Buffer.byteLength(value) <= valueBytesMax;
  const plain: Pair[] = [...meta].filter(isPlain);
  const others: Pair[] = [...meta].filter((pair) => !isPlain(pair));
  for (;;) {
    const layout = [...Object.entries(own), ...packed(others)];
    const last = plain.length + layout.length > pairsMax ? plain.pop() : undefined;
    if (last === undefined) {
      return Object.fromEntries([...plain, ...layout.map(([key, text]) => [prefix + key, text])]);
    }
    others.unshift(last);
  }
}

/** Splits Consul's metadata into the user's pairs and Folkmoot's own pairs. */
export function readMeta(all: Readonly<Record<string, string>>): {
  readonly meta: ReadonlyMap<string, string>;
  readonly own: ReadonlyMap<string, string>;
} {
  const meta = new Map<string, string>();
  const own = new Map<string, string>();
  for (const [key, value] of Object.entries(all)) {
    if (key.startsWith(prefix)) own.set(key.slice(prefix.length), value);
    else meta.set(key, value);
  }
  let json = '';
  for (let part = 0; own.has(partKey(part)); part += 1) json += own.get(partKey(part)) ?? '';
  for (const [key, value] of Object.entries(objectOf(jsonOrUndefined(json)))) {
    if (typeof value === 'string') meta.set(key, value);
  }
  return { meta, own };
}

/** Encodes pairs as JSON, and splits the JSON into values that fit Consul's size limit. */
function packed(pairs: readonly Pair[]): readonly Pair[] {
  if (pairs.length === 0) return [];
  const parts: string[] = [];
  let part = '';
  let bytes = 0;
  for (const character of JSON.stringify(Object.fromEntries(pairs))) {
    const size = Buffer.byteLength(character);
    if (bytes + size > valueBytesMax) {
      parts.push(part);
      [part, bytes] = ['', 0];
    }
    part += character;
    bytes += size;
  }
  return [...parts, part].map((text, index) => [partKey(index), text]);
}

function partKey(index: number): string {
  return index === 0 ? 'meta' : `meta-${index + 1}`;
}
