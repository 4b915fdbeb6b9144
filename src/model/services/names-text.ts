/** Names a few of many things, so that a line stays short. */

const namedMax = 3;

/** Formats `a`, `a, b, c` or `a, b, c and 7 more`. */
export function namesText(names: readonly string[]): string {
  const more = names.length > namedMax ? ` and ${names.length - namedMax} more` : '';
  return names.slice(0, namedMax).join(', ') + more;
}
