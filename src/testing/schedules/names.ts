/** The names of the servers of a test. */

import { optionError } from '../../node/options/option-values.ts';

/** Maximum number of servers. Without this limit, a mistyped number could use up all memory. */
const serversMax = 1_000;

/** Returns the name for one more server: the first free name of the form `n4`, counted from the number of servers. */
export function nextName(names: readonly string[]): string {
  let number = names.length + 1;
  while (names.includes(`n${number}`)) number += 1;
  return `n${number}`;
}

/** Returns the given names, or `n1`, `n2`, … if `nodes` is a number. Throws `ERR_OPTION` for invalid input. */
export function namesOf(nodes: number | readonly string[]): readonly string[] {
  const count = typeof nodes === 'number' ? nodes : nodes.length;
  if (Number.isInteger(count) && count > 0 && count <= serversMax) {
    if (typeof nodes === 'number') return Array.from({ length: count }, (_, at) => `n${at + 1}`);
    if (new Set(nodes).size === count) return nodes;
  }
  throw optionError(
    'nodes',
    nodes,
    `Give 1 to ${serversMax} unique names, or a number of servers.`,
  );
}
