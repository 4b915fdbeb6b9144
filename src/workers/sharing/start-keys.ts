/**
 * Compares the keys in the options of the processes with those of the shared node. A new process adds no key to the
 * node, so one that is meant to replace a leaked key must not start as if it had done so.
 */

import { sameBytes } from '../../utils/bytes.ts';

/** The primary key comes first. */
type Keys = readonly Uint8Array[];

export interface NodeKeys {
  readonly present: Keys;
  /** The keys in the options of the process that runs the engine. */
  readonly atStart: Keys;
}

/** Whether a process with the keys `given` may share the node. */
export function fitsNode(given: Keys, node: NodeKeys): boolean {
  // In each step of a rotation, the configuration and the node have each other's primary key.
  const isCompatible = hasPrimaryOf(given, node.present) && hasPrimaryOf(node.present, given);
  return isCompatible || isUnchanged(given, node);
}

/** Whether the node accepts a key that was taken out of the configuration, or was never put there. */
export function keepsOtherKeys(given: Keys, node: NodeKeys): boolean {
  return !isUnchanged(given, node) && !node.present.every((key) => has(given, key));
}

/**
 * Decides which of the `present` keys the node owes to the options of its processes, and which it must drop.
 *
 * A key counts as `configured` from the moment when all processes have it. When none has it any more, it is `dropped`,
 * as after a restart. So a key that a rotation has only installed stays, even if one process with it comes and goes.
 */
export function reviewKeys(
  present: Keys,
  configuredBefore: Keys,
  processes: readonly Keys[],
): { readonly configured: Keys; readonly dropped: Keys } {
  const isInAll = (key: Uint8Array): boolean => processes.every((keys) => has(keys, key));
  const isInAny = (key: Uint8Array): boolean => processes.some((keys) => has(keys, key));
  const wasConfigured = (key: Uint8Array): boolean => has(configuredBefore, key);
  const spare = present.slice(1);
  return {
    configured: present.filter((key) => (wasConfigured(key) ? isInAny(key) : isInAll(key))),
    dropped: spare.filter((key) => wasConfigured(key) && !isInAny(key)),
  };
}

/** After a rotation by gossip, a worker may restart with the configuration that the others were started with. */
function isUnchanged(given: Keys, { atStart }: NodeKeys): boolean {
  if (given.length !== atStart.length) return false;
  return given.every((key, index) => has(index === 0 ? atStart.slice(0, 1) : atStart, key));
}

function hasPrimaryOf(keys: Keys, [primary]: Keys): boolean {
  return primary !== undefined && has(keys, primary);
}

function has(keys: Keys, key: Uint8Array): boolean {
  return keys.some((one) => sameBytes(one, key));
}
