/** Caches what is derived from a list of instances. A change creates a new list, so nothing has to be invalidated. */

export function perList<List extends readonly unknown[], Value>(
  derive: (list: List) => Value,
): (list: List) => Value {
  const values = new WeakMap<List, Value>();
  return (list) => {
    if (!values.has(list)) values.set(list, derive(list));
    return values.get(list) as Value;
  };
}
