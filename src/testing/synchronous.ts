/** Refuses an asynchronous check. Its promise would count as true, whatever it resolves to. */

import { isPromise } from 'node:util/types';

import { optionError } from '../options/option-error.ts';

/** Wraps the `check` that `method` was given. The wrapper throws `ERR_OPTION` if `check` returns a promise. */
export function synchronous<T>(method: string, check: () => T): () => T {
  return () => {
    const result = check();
    if (!isPromise(result)) return result;
    // The error below already fails the test.
    result.catch(() => undefined);
    throw optionError(
      method,
      check,
      `${method} does not await its function. Give a synchronous one.`,
    );
  };
}
