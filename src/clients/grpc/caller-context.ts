/**
 * Keeps a traced call in the async context in which it was made. grpc-js picks a connection for a call that has waited,
 * or that it retries, in the context of whatever has ended the wait.
 */

import { AsyncLocalStorage } from 'node:async_hooks';

import type { experimental } from '@grpc/grpc-js';

import { isObserved } from '../../system/requests/operations.ts';
import { withCreateCall } from './grpc-internals.ts';

/** The context of each call's first pick. All picks of a call, and no others, have the same `extraPickInfo`. */
const contexts = new WeakMap<object, ReturnType<typeof AsyncLocalStorage.snapshot>>();

export function inCallerContext(
  { extraPickInfo }: experimental.PickArgs,
  picked: experimental.PickResult,
): experimental.PickResult {
  if (!isObserved()) return picked;
  const run = contexts.getOrInsertComputed(extraPickInfo, () => AsyncLocalStorage.snapshot());
  if (picked.subchannel === null) return picked;
  const subchannel = withCreateCall(
    picked.subchannel,
    (create) =>
      (...args) =>
        run(create, ...args),
  );
  return { ...picked, subchannel };
}
