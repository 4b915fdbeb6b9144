/** Lets instances share equal values. Those of one service mostly have the same tags, metadata and checks. */

import { BoundedMap } from '../../utils/bounded-map.ts';

/** Maximum number of values that are remembered for sharing. */
const internedValuesMax = 1_024;

/** A value with a longer JSON text is not shared, so that the remembered values stay small. */
const internedLengthMax = 1_024;

const byJson = new BoundedMap<string, unknown>(internedValuesMax);

/** Returns a recent value that equals `value`, or else `value`. It must be plain JSON data, and deeply frozen. */
export function interned<T extends object>(value: T): T {
  const json = JSON.stringify(value);
  if (json.length > internedLengthMax) return value;
  const known = byJson.get(json) as T | undefined;
  if (known === undefined) byJson.set(json, value);
  return known ?? value;
}
